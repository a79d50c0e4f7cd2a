package io.murmur.quorum.paxos;

import org.junit.jupiter.api.Tag;

/** Runs {@link AnyChangeTest} with more seeds. */
@Tag("soak")
class AnyChangeSoakTest extends AnyChangeTest {

    @Override
    int seeds() {
        return 150;
    }
}
