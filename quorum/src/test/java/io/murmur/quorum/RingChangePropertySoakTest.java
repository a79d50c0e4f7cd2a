package io.murmur.quorum;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** Checks the properties of {@link RingChangePropertyTest} with more tries. */
@Tag("soak")
class RingChangePropertySoakTest {

    private static final int TRIES = 1_500;

    private final RingChangePropertyTest properties = new RingChangePropertyTest();

    @Property(tries = TRIES, seed = RingChangePropertyTest.SEED)
    void resultsAreMonotonicDuringRingChanges(@ForAll long seed) {
        properties.resultsAreMonotonicDuringRingChanges(seed);
    }

    @Property(tries = TRIES / 3, seed = RingChangePropertyTest.SEED)
    void plannedRingChangeFailsNoRequest(@ForAll long seed) {
        properties.plannedRingChangeFailsNoRequest(seed);
    }
}
