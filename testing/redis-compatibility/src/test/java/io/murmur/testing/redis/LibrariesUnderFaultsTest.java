package io.murmur.testing.redis;

import org.junit.jupiter.api.Tag;

/** Repeats {@link LibrariesTest} while the node that each library uses is killed, restarted and paused. */
@Tag("soak")
class LibrariesUnderFaultsTest extends LibrariesTest {

    @Override
    void repeatCheck(String key, FaultInjectingCluster.Check check) throws Exception {
        checkDuringFaults(key, check);
    }
}
