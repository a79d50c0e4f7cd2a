package io.murmur.quorum;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** Checks the properties of {@link AnyRingTest} with more tries. */
@Tag("soak")
class AnyRingSoakTest {

    private static final int TRIES = 1_500;

    private final AnyRingTest properties = new AnyRingTest();

    @Property(tries = TRIES, seed = AnyRingTest.SEED)
    void noAnswerGoesBackBehindOneThatWasGivenBefore(@ForAll long seed) {
        properties.noAnswerGoesBackBehindOneThatWasGivenBefore(seed);
    }

    @Property(tries = TRIES / 3, seed = AnyRingTest.SEED)
    void aPlannedChangeFailsNoCall(@ForAll long seed) {
        properties.aPlannedChangeFailsNoCall(seed);
    }
}
