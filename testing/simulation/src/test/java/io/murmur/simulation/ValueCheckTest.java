package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.protocol.Failure.Effect;
import org.junit.jupiter.api.Test;

class ValueCheckTest {

    private static final String VALUE_MISMATCH = "a read matches the acknowledged write with its version";

    private final HistoryBuilder history = HistoryBuilder.inOneRegion();

    @Test
    void acceptsReadsOfWrittenValues() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).at(Consistency.ONE).reads("x", 10);
        history.during(4, 5).delete(20);
        history.during(6, 7).reads(null, 20);

        assertThat(history.valueViolations()).isEmpty();
    }

    @Test
    void detectsValueThatWasNeverWritten() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).at(Consistency.ONE).reads("y", 10);

        assertThat(history.valueViolations()).containsExactly("reads return only written values");
    }

    @Test
    void detectsValueReadBeforeItsPut() {
        history.during(0, 1).reads("x", 10);
        history.during(2, 3).put("x", 10);

        assertThat(history.valueViolations()).containsExactly("reads return only written values");
    }

    @Test
    void failedWriteMayBeVisibleOnlyIfOutcomeIsUnknown() {
        history.during(0, 1).putFails("x", Effect.UNKNOWN);
        history.during(2, 3).reads("x", 10);
        assertThat(history.valueViolations()).isEmpty();

        history.during(4, 5).putFails("y", Effect.NONE);
        history.during(6, 7).reads("y", 20);
        assertThat(history.valueViolations()).containsExactly("a rejected write is never visible");
    }

    @Test
    void allowsExpiredValueOnlyWithinClockDrift() {
        history.during(0, 10).putWithTtl(1_000, "x", 10);
        history.during(1_600, 1_601).reads("x", 10);
        assertThat(history.valueViolations()).isEmpty();

        history.during(1_611, 1_612).reads("x", 10);
        assertThat(history.valueViolations()).containsExactly("expired values are not returned (invariant 5)");
    }

    @Test
    void detectsEarlyExpiry() {
        history.during(0, 10).putWithTtl(1_000, "x", 10);
        history.during(600, 601).reads(null, 10);
        assertThat(history.valueViolations()).isEmpty();

        history.during(400, 401).reads(null, 10);
        assertThat(history.valueViolations()).containsExactly(VALUE_MISMATCH);
    }

    @Test
    void detectsWrongValueForAcknowledgedVersion() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).put("y", 20);
        history.during(4, 5).reads("x", 20);

        assertThat(history.valueViolations()).containsExactly(VALUE_MISMATCH);
    }

    @Test
    void onlyMajorityWriteMayReportVersionOfConcurrentWrite() {
        history.during(0, 3).put("x", 10);
        history.during(1, 3).put("y", 10);
        history.during(4, 5).reads("x", 10);
        assertThat(history.valueViolations()).isEmpty();

        history.during(1, 3).at(Consistency.TWO).put("z", 10);
        assertThat(history.valueViolations()).containsExactly(VALUE_MISMATCH);
    }

    @Test
    void allowsEarlierVersionOfInFlightWrite() {
        history.during(0, 9).put("x", 30);
        history.during(2, 3).reads("x", 10);

        assertThat(history.valueViolations()).isEmpty();
    }

    @Test
    void detectsValueWithTombstoneVersion() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).delete(20);
        history.during(4, 5).reads("x", 20);

        assertThat(history.valueViolations()).contains(VALUE_MISMATCH);
    }

    @Test
    void tombstoneWithPutVersionRequiresUnacknowledgedDelete() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).reads(null, 10);
        assertThat(history.valueViolations())
                .containsExactly(VALUE_MISMATCH, "no value disappears without a delete, expiry or eviction");

        history.during(0, 1).deleteFails();
        assertThat(history.valueViolations()).isEmpty();
    }

    @Test
    void detectsTombstoneWithoutDeleteOrExpiry() {
        history.during(0, 1).putFails("x", Effect.UNKNOWN);
        history.during(2, 3).readsNoCell();
        assertThat(history.valueViolations()).isEmpty();

        history.during(4, 5).reads(null, 10);
        assertThat(history.valueViolations())
                .containsExactly("no value disappears without a delete, expiry or eviction");
    }
}
