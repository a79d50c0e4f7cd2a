package io.murmur.quorum.transaction;

import org.junit.jupiter.api.Tag;

/** Runs {@link DecisionPauseTest} with more seeds. */
@Tag("soak")
class DecisionPauseSoakTest extends DecisionPauseTest {

    @Override
    int seeds() {
        return 200;
    }
}
