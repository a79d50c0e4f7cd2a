package io.murmur.handoff;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Failure;

/** Decides the next action for a hint, and classifies the target's reply. Stateless. */
final class HintDecisions {

    private HintDecisions() {}

    /** The next action for a queued hint. */
    enum Action {
        /** Send the hint to its target. */
        DELIVER,
        /** The target is no longer a replica of the key: store the hint for each current replica. */
        REDIRECT,
        /** Keep the hint, because its target is down. */
        WAIT,
        /** Drop the hint, because it is older than the hint window. */
        EXPIRE
    }

    /** The result of a delivery attempt. */
    enum DeliveryResult {
        /** The target has the cell or a newer one: remove the hint. */
        DELIVERED,
        /** The target is overloaded: back off and lower the send rate. */
        BUSY,
        /** The target has a storage failure or a newer ring: retry this hint later. */
        RETRY_LATER,
        /** The target rejected the hint as invalid: retry a limited number of times. */
        REJECTED,
        /** The target has no newer ring and is not a replica for the key's cache. */
        NOT_A_REPLICA
    }

    /**
     * Returns the next action for a hint.
     *
     * @param hintEpoch the local ring epoch when the hint was created. The hint is redirected only under a later ring,
     *     because its coordinator may have used a ring that this node has not received yet
     * @param isWithinWindow whether the hint stays within the hint window until the request times out
     */
    static Action nextAction(
            Ring ring, NodeId target, boolean isAlive, int partition, long hintEpoch, boolean isWithinWindow) {
        if (!isWithinWindow) {
            return Action.EXPIRE;
        }
        if (!ring.isOwner(target, partition, ring.replicas()) && ring.epoch() > hintEpoch) {
            return Action.REDIRECT;
        }
        return isAlive ? Action.DELIVER : Action.WAIT;
    }

    /**
     * Converts the target's reply to a hint into a delivery result.
     *
     * @param epoch the ring epoch when the hint was sent
     */
    static DeliveryResult classify(PeerReply reply, long epoch) {
        return switch (reply) {
            // A newer cell on the target also counts, because it wins every merge with the hint.
            case PeerReply.WriteReply ignored -> DeliveryResult.DELIVERED;
            // The cell is stored anyway; the ballot is irrelevant for a hint.
            case PeerReply.BallotRejected ignored -> DeliveryResult.DELIVERED;
            case PeerReply.DuplicateWrite ignored -> DeliveryResult.DELIVERED;
            case PeerReply.Refused refused -> classify(refused.failure(), refused.epoch() > epoch);
            case PeerReply.ReadReply ignored -> DeliveryResult.REJECTED;
            case PeerReply.DigestReply ignored -> DeliveryResult.REJECTED;
            case PeerReply.HintStored _, PeerReply.Locked _ -> DeliveryResult.REJECTED;
            case PeerReply.Promised ignored -> DeliveryResult.REJECTED;
            case PeerReply.Accepted ignored -> DeliveryResult.REJECTED;
            case PeerReply.ParentMissing ignored -> DeliveryResult.REJECTED;
        };
    }

    private static DeliveryResult classify(Failure failure, boolean hasNewerRing) {
        return switch (failure) {
            case Failure.StaleRing ignored -> hasNewerRing ? DeliveryResult.RETRY_LATER : DeliveryResult.NOT_A_REPLICA;
            case Failure.Overloaded ignored -> DeliveryResult.BUSY;
            case Failure.Timeout ignored -> DeliveryResult.BUSY;
            case Failure.Unavailable ignored -> DeliveryResult.BUSY;
            case Failure.StorageFailed ignored -> DeliveryResult.RETRY_LATER;
            case Failure.ClockDrift ignored -> DeliveryResult.REJECTED;
            case Failure.BadRequest ignored -> DeliveryResult.REJECTED;
            case Failure.Forbidden ignored -> DeliveryResult.REJECTED;
            case Failure.CacheFull ignored -> DeliveryResult.REJECTED;
            case Failure.Superseded ignored -> DeliveryResult.REJECTED;
        };
    }
}
