package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.protocol.Failure.Effect;
import org.junit.jupiter.api.Test;

class LostWriteCheckTest {

    private static final String LOST = "no acknowledged write is lost (invariants 1, 4)";

    private final HistoryBuilder history = HistoryBuilder.inOneRegion();

    @Test
    void detectsLostHintedWrite() {
        history.during(0, 1).at(Consistency.ANY).withHintedAcks(1).put("x", 10);
        history.during(20, 21).at(Consistency.ALL).readsNoCell();

        assertThat(history.lostWriteViolations(20)).containsExactly(LOST);
    }

    @Test
    void rejectsOlderFinalValueAndAcceptsNewer() {
        history.during(0, 1).withHintedAcks(2).put("x", 10);
        history.during(2, 3).withHintedAcks(2).put("y", 20);
        history.during(20, 21).at(Consistency.ALL).reads("x", 10);
        assertThat(history.lostWriteViolations(20)).containsExactly(LOST);

        HistoryBuilder later = HistoryBuilder.inOneRegion();
        later.during(0, 1).withHintedAcks(2).put("x", 10);
        later.during(20, 21).at(Consistency.ALL).reads("z", 30);
        assertThat(later.lostWriteViolations(20)).isEmpty();
    }

    @Test
    void ignoresReadsBeforeRecoveryOrBelowLevelAll() {
        history.during(0, 1).withHintedAcks(2).put("x", 10);
        history.during(2, 3).at(Consistency.ALL).readsNoCell();
        history.during(20, 21).readsNoCell();

        assertThat(history.lostWriteViolations(20)).isEmpty();
    }

    @Test
    void allowsLossOfUnacknowledgedWrite() {
        history.during(0, 1).putFails("x", Effect.UNKNOWN);
        history.during(20, 21).at(Consistency.ALL).readsNoCell();

        assertThat(history.lostWriteViolations(20)).isEmpty();
    }
}
