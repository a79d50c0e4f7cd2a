package io.murmur.quorum;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** Checks the properties of {@link QuorumPropertyTest} with more tries. */
@Tag("soak")
class QuorumPropertySoakTest {

    private static final int TRIES = 3_000;

    private final QuorumPropertyTest properties = new QuorumPropertyTest();

    @Property(tries = TRIES, seed = QuorumPropertyTest.SEED)
    void quorumReadResultIsOnAMajorityAndNotStale(@ForAll long seed) {
        properties.quorumReadResultIsOnAMajorityAndNotStale(seed);
    }

    @Property(tries = TRIES, seed = QuorumPropertyTest.SEED)
    void quorumWriteIsOnAMajorityAndSupersedesEarlierWrites(@ForAll long seed) {
        properties.quorumWriteIsOnAMajorityAndSupersedesEarlierWrites(seed);
    }

    @Property(tries = TRIES / 3, seed = QuorumPropertyTest.SEED)
    void everyReadSucceedsWithoutFaults(@ForAll long seed) {
        properties.everyReadSucceedsWithoutFaults(seed);
    }
}
