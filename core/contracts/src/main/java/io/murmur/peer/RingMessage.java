package io.murmur.peer;

import static io.murmur.protocol.schema.WireLimits.MAX_DETAIL_BYTES;

import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Truncated;
import org.jspecify.annotations.Nullable;

/**
 * A message with which nodes agree on rings and distribute them. Each epoch's ring is decided by one Paxos instance
 * among the voters of the previous ring. Any node may forward a decided ring.
 */
public sealed interface RingMessage extends PeerMessage {

    /** Phase 1a: asks a voter to reject lower ballots for this epoch. */
    @Wire(50)
    record Prepare(long id, long epoch, Ballot ballot) implements RingMessage {}

    /**
     * Phase 1b: confirms that the promise is durable.
     *
     * @param acceptedIn the highest ballot in which the voter has accepted a ring, or null
     * @param accepted the ring accepted in that ballot, or null
     */
    @Wire(51)
    record Promise(
            long id,
            long epoch,
            Ballot ballot,
            @Nullable Ballot acceptedIn,
            @Nullable Ring accepted) implements RingMessage {
        public Promise {
            if ((acceptedIn == null) != (accepted == null)) {
                throw new IllegalArgumentException("accepted ring and ballot must both be set or both be null");
            }
        }

        @Override
        public int sinceVersion() {
            return accepted == null ? ClusterVersion.RELEASED.oldest() : accepted.version();
        }
    }

    /** Phase 2a: proposes a ring. Its epoch identifies the Paxos instance. */
    @Wire(52)
    record Accept(long id, Ballot ballot, Ring ring) implements RingMessage {
        @Override
        public int sinceVersion() {
            return ring.version();
        }
    }

    /** Phase 2b: confirms that the voter has durably accepted the ring. */
    @Wire(53)
    record Accepted(long id, long epoch, Ballot ballot) implements RingMessage {}

    /** Rejects a Prepare or Accept because the voter has promised a higher ballot. */
    @Wire(54)
    record Preempted(long id, long epoch, Ballot promised) implements RingMessage {}

    /**
     * Rejects a Prepare or Accept because the receiver's ring is too old to show whether it is a voter. The proposer
     * must send it the previous ring.
     */
    @Wire(55)
    record Behind(long id, long epoch) implements RingMessage {}

    /** Requests the receiver's ring if it is newer than {@code epoch}. */
    @Wire(56)
    record FetchRing(long id, long epoch) implements RingMessage {}

    /**
     * Carries a decided ring. Sent as an announcement, or in reply to a {@link FetchRing} or an outdated Prepare or
     * Accept.
     */
    @Wire(57)
    record Decided(long id, Ring ring) implements RingMessage {
        @Override
        public int sinceVersion() {
            return ring.version();
        }
    }

    /** Asks a member to propose a ring change. */
    @Wire(58)
    record Change(long id, RingChange change) implements RingMessage {
        @Override
        public int sinceVersion() {
            return change.sinceVersion();
        }
    }

    /**
     * The reply to a {@link Change}.
     *
     * @param epoch the epoch in which the change started (or completed, if it moved no data), or 0 if it was rejected
     * @param rejection the reason for the rejection, or null
     */
    @Wire(59)
    record ChangeReply(
            long id,
            long epoch,
            @Truncated(MAX_DETAIL_BYTES) @Nullable String rejection) implements RingMessage {}

    /**
     * Proposes a ring that fences lost nodes, which all survivors must vote for.
     *
     * @param baseEpoch the epoch of the ring that {@code ring} replaces
     * @param isConfirmed whether to vote; otherwise the receiver only reports whether it has voted or would vote
     */
    @Wire(66)
    record Recover(long id, long baseEpoch, Ring ring, boolean isConfirmed) implements RingMessage {
        @Override
        public int sinceVersion() {
            return ring.version();
        }
    }

    /**
     * The reply to a {@link Recover}.
     *
     * @param hasVoted whether the sender has durably voted for the ring
     * @param rejection the reason why the sender will not vote, or null
     */
    @Wire(67)
    record RecoverReply(
            long id,
            boolean hasVoted,
            @Truncated(MAX_DETAIL_BYTES) @Nullable String rejection) implements RingMessage {}
}
