package io.murmur.quorum.transaction;

import org.junit.jupiter.api.Tag;

/** Runs {@link AnyGroupTest} with more seeds. */
@Tag("soak")
class AnyGroupSoakTest extends AnyGroupTest {

    @Override
    int seeds() {
        return 200;
    }
}
