package io.murmur.quorum;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** Checks the properties of {@link AnyScheduleTest} with more tries. */
@Tag("soak")
class AnyScheduleSoakTest {

    private static final int TRIES = 3_000;

    private final AnyScheduleTest properties = new AnyScheduleTest();

    @Property(tries = TRIES, seed = AnyScheduleTest.SEED)
    void whatAReadAtAMajorityAnswersIsHeldByAMajorityAndHidesNothingThatWas(@ForAll long seed) {
        properties.whatAReadAtAMajorityAnswersIsHeldByAMajorityAndHidesNothingThatWas(seed);
    }

    @Property(tries = TRIES, seed = AnyScheduleTest.SEED)
    void aWriteThatAMajorityAcknowledgedIsHeldByItAndAboveAllThatWas(@ForAll long seed) {
        properties.aWriteThatAMajorityAcknowledgedIsHeldByItAndAboveAllThatWas(seed);
    }

    @Property(tries = TRIES / 3, seed = AnyScheduleTest.SEED)
    void whereNothingIsLostOrRefusedEveryReadIsAnswered(@ForAll long seed) {
        properties.whereNothingIsLostOrRefusedEveryReadIsAnswered(seed);
    }
}
