package io.murmur.quorum.replica;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which a request outside a transaction reserves a key in {@link KeyLocks}.
 *
 * <p>A prepare request, or a write that will be restamped, needs a second message to succeed. After waiting for a
 * transaction, such a request therefore <i>reserves</i> the key briefly for its node. Otherwise the next transaction
 * would always preempt the second message.
 *
 * <p>A proposer that keeps losing conflicts asks for a reservation ({@link PeerRequest.Prepare#priority}). It queues by
 * age like a transaction.
 *
 * <p>Every reservation has an age, and yields to an older proposer or transaction. All requests of its operation have the
 * same age, in both phases and all attempts. Holders of different replicas therefore never wait for each other, and the
 * oldest competitor gets a majority.
 */
final class Reservations {

    private static final long MIN_RESERVATION_NANOS = Duration.ofMillis(5).toNanos();

    private static final long MAX_RESERVATION_NANOS = LockLease.SWEEP_INTERVAL.toNanos() * LockLease.MIN_LEASE_SWEEPS;

    /**
     * The maximum duration of a reservation that a proposer has asked for. It exceeds the normal maximum only if the
     * proposer has been losing conflicts for a long time, which shows that the nodes are slow.
     */
    private static final long MAX_REQUESTED_RESERVATION_NANOS =
            Duration.ofSeconds(4).toNanos();

    private Reservations() {}

    /** Returns a reservation's duration. It grows with the request's wait, and thus with the cluster's round trips. */
    static long durationNanos(PeerRequest request, long arrivedNanos, long nowNanos) {
        long nanos = Math.clamp(nowNanos - arrivedNanos, MIN_RESERVATION_NANOS, MAX_RESERVATION_NANOS);
        if (request instanceof PeerRequest.Prepare it && it.priority() != null) {
            long lostMillis = it.ballot().wallMillis() - it.priority().wallMillis();
            nanos = Math.min(nanos + lostMillis * 1_000_000, request.deadlineNanos() - nowNanos);
        }
        return Math.clamp(nanos, MIN_RESERVATION_NANOS, MAX_REQUESTED_RESERVATION_NANOS);
    }

    /**
     * Adapts a reply for a locked key. A rejection says that the key will be reserved, so that the proposer retries
     * without a backoff. A promise reports its cell as unsettled, so that the proposer does not skip the accept phase,
     * which ends its reservation.
     */
    static PeerReply asQueued(PeerRequest request, PeerReply reply) {
        if (reply instanceof PeerReply.BallotRejected it && !(request instanceof PeerRequest.Write)) {
            return new PeerReply.BallotRejected(it.id(), it.epoch(), it.version(), true);
        }
        if (!(reply instanceof PeerReply.Promised it && request instanceof PeerRequest.Prepare prepare)) {
            return reply;
        }
        Cell cell = it.cell();
        return cell != null && !prepare.ballot().isAfter(cell.version())
                ? new PeerReply.BallotRejected(it.id(), it.epoch(), cell.version(), true)
                : new PeerReply.Promised(
                        it.id(),
                        it.epoch(),
                        cell,
                        false,
                        it.links(),
                        it.applied(),
                        it.forgotten(),
                        it.history(),
                        it.purgeBoundaryMillis());
    }

    static @Nullable Version priorityOf(PeerRequest request) {
        return request instanceof PeerRequest.Prepare prepare ? prepare.priority() : null;
    }

    /** Returns the age by which a request competes for a locked key, or null if it belongs to no operation that reserves. */
    static @Nullable Version ageOf(PeerRequest request) {
        if (request instanceof PeerRequest.Prepare prepare) {
            return Objects.requireNonNullElse(
                    prepare.age(), Objects.requireNonNullElse(prepare.priority(), prepare.ballot()));
        }
        if (request instanceof PeerRequest.Accept accept) {
            return Objects.requireNonNullElse(accept.age(), accept.cell().version());
        }
        return request instanceof PeerRequest.Write write && write.origin() != null
                ? write.cell().version()
                : null;
    }

    /**
     * Returns whether a request outside a transaction is likely to be followed by a second request, and so needs a
     * reservation.
     *
     * @param highest the highest ballot that has been used under the key's lock
     */
    static boolean isNeeded(PeerRequest request, Version highest) {
        return request instanceof PeerRequest.Prepare
                || (request instanceof PeerRequest.Write write
                        && write.origin() != null
                        && highest.isAfter(write.cell().version()));
    }
}
