package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.handoff.HintDecisions.Action;
import io.murmur.handoff.HintDecisions.DeliveryResult;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Failure;
import org.junit.jupiter.api.Test;

class HintDecisionsTest {

    @Test
    void deliversToLiveReplica() {
        assertThat(HintDecisions.nextAction(Rings.FIRST, Rings.D, true, 0, 1, true))
                .isEqualTo(Action.DELIVER);
    }

    @Test
    void waitsWhileReplicaIsDown() {
        assertThat(HintDecisions.nextAction(Rings.FIRST, Rings.D, false, 0, 1, true))
                .isEqualTo(Action.WAIT);
    }

    @Test
    void expiresHintOutsideWindow() {
        assertThat(HintDecisions.nextAction(Rings.FIRST, Rings.D, true, 0, 1, false))
                .isEqualTo(Action.EXPIRE);
        assertThat(HintDecisions.nextAction(Rings.WITHOUT_D, Rings.D, true, 0, 1, false))
                .isEqualTo(Action.EXPIRE);
    }

    @Test
    void redirectsHintForPreviousOwner() {
        assertThat(HintDecisions.nextAction(Rings.WITHOUT_D, Rings.D, true, 0, 1, true))
                .isEqualTo(Action.REDIRECT);
        assertThat(HintDecisions.nextAction(Rings.WITHOUT_D, Rings.D, false, 0, 1, true))
                .isEqualTo(Action.REDIRECT);
    }

    @Test
    void doesNotRedirectBeforeRingChanges() {
        assertThat(HintDecisions.nextAction(Rings.FIRST, Rings.E, false, 0, 1, true))
                .isEqualTo(Action.WAIT);
        assertThat(HintDecisions.nextAction(Rings.FIRST, Rings.E, true, 0, 1, true))
                .isEqualTo(Action.DELIVER);
    }

    @Test
    void sameOrNewerCellCountsAsDelivered() {
        assertThat(HintDecisions.classify(new PeerReply.WriteReply(1, 1, null), 1))
                .isEqualTo(DeliveryResult.DELIVERED);
        assertThat(HintDecisions.classify(new PeerReply.WriteReply(1, 1, new Version(1, Rings.A)), 1))
                .isEqualTo(DeliveryResult.DELIVERED);
    }

    @Test
    void classifiesStaleRingRejectionByEpoch() {
        Failure stale = new Failure.StaleRing(5, Failure.Effect.NONE);

        assertThat(HintDecisions.classify(new PeerReply.Refused(1, 5, stale), 4))
                .isEqualTo(DeliveryResult.RETRY_LATER);
        assertThat(HintDecisions.classify(new PeerReply.Refused(1, 5, stale), 5))
                .isEqualTo(DeliveryResult.NOT_A_REPLICA);
        assertThat(HintDecisions.classify(new PeerReply.Refused(1, 5, stale), 6))
                .isEqualTo(DeliveryResult.NOT_A_REPLICA);
    }

    @Test
    void classifiesFailuresAsRetryable() {
        assertThat(classify(new Failure.Overloaded(""))).isEqualTo(DeliveryResult.BUSY);
        assertThat(classify(new Failure.Timeout(0, 1, Failure.Effect.UNKNOWN))).isEqualTo(DeliveryResult.BUSY);
        assertThat(classify(new Failure.Unavailable(0, 1))).isEqualTo(DeliveryResult.BUSY);
        assertThat(classify(new Failure.StorageFailed("", Failure.Effect.UNKNOWN)))
                .isEqualTo(DeliveryResult.RETRY_LATER);
        assertThat(classify(new Failure.ClockDrift(1, Failure.Effect.NONE))).isEqualTo(DeliveryResult.REJECTED);
        assertThat(classify(new Failure.BadRequest(""))).isEqualTo(DeliveryResult.REJECTED);
    }

    private static DeliveryResult classify(Failure failure) {
        return HintDecisions.classify(new PeerReply.Refused(1, 1, failure), 1);
    }
}
