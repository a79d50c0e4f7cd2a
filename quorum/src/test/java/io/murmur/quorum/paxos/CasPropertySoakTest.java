package io.murmur.quorum.paxos;

import org.junit.jupiter.api.Tag;

/** Runs {@link CasPropertyTest} with more seeds. */
@Tag("soak")
class CasPropertySoakTest extends CasPropertyTest {

    @Override
    int seeds() {
        return 150;
    }
}
