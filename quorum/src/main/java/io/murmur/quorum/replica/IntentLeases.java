package io.murmur.quorum.replica;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays the replies that would reveal that a recent intent was overwritten without being resolved, as a clear or a
 * blind write can do. A transaction that stores all its intents within {@link #TRUSTED_NANOS} therefore need not
 * validate them (decision 0066). A lease ends when its intent is resolved or its attempt is aborted, or after 300 ms on
 * the monotonic clock. Confined to the shard's thread.
 */
public final class IntentLeases {

    /**
     * The time after sending an intent for which a coordinator relies on the intent's leases. It is shorter than a
     * lease, because clock rates may differ.
     */
    public static final long TRUSTED_NANOS = Duration.ofMillis(200).toNanos();

    private static final long LEASE_NANOS = Duration.ofMillis(300).toNanos();

    /** The lease of the intent with the version {@code ballot}, whose final value has the version {@code next}. */
    private record Lease(Attempt attempt, Version ballot, Version next, long startNanos) {}

    private record Waiter(long sinceNanos, Runnable task) {}

    private final Clock clock;
    private final Timers timers;
    private final long createdNanos;

    /** The leases, oldest first. */
    private final SequencedMap<Key, Lease> leases = new LinkedHashMap<>();

    private final Deque<Waiter> waiters = new ArrayDeque<>();

    /** Whether leases from before a restart may still be running. Their keys are unknown. */
    private boolean hasUnknownLeases;

    private boolean isExpiryScheduled;

    /**
     * The newest lease. Further intents of its round share it, because the coordinator measures the lease from the
     * round's first intent.
     */
    private @Nullable Lease newest;

    IntentLeases(Clock clock, Timers timers, boolean isRestart) {
        this.clock = clock;
        this.timers = timers;
        this.hasUnknownLeases = isRestart;
        this.createdNanos = clock.monotonicNanos();
    }

    /** Starts the lease of a stored intent. Returns false if another intent of the key still has a lease. */
    boolean tryStart(Attempt attempt, Key key, Version ballot, Version next) {
        if (newest == null || !newest.ballot.equals(ballot) || !newest.attempt.equals(attempt)) {
            newest = new Lease(attempt, ballot, next, clock.monotonicNanos());
        }
        Lease earlier = leases.putIfAbsent(key, newest);
        scheduleExpiry();
        return earlier == null || earlier.ballot.equals(ballot);
    }

    /**
     * Ends a key's lease if a proposal shows that the key's intent has been resolved, or can never reach a majority.
     */
    void onProposal(PeerRequest.Accept accept) {
        Lease lease = leases.isEmpty() ? null : leases.get(accept.key());
        if (lease == null || !accept.cell().version().isAfter(lease.ballot)) {
            return;
        }
        Version parent = accept.links().getFirst().parent();
        boolean isIntent = accept.cell() instanceof Cell.Live live && live.kind() == TypedValue.Kind.LOCK;
        if (parent == null
                || lease.ballot.isAfter(parent)
                || parent.equals(lease.next)
                || (parent.equals(lease.ballot) && !accept.isBlind() && !isIntent)) {
            leases.remove(accept.key());
            runWaiters();
        }
    }

    /** Ends a key's lease if a proposal that this replica cannot restore from its delta is the final value. */
    void onUnreadableProposal(PeerRequest.Accept delta) {
        Lease lease = leases.get(delta.key());
        if (lease != null && lease.next.equals(delta.cell().version())) {
            onProposal(delta);
        }
    }

    /** Ends the leases of an attempt that has been aborted, or has stored all its intents. */
    void endAll(Attempt attempt) {
        leases.values().removeIf(lease -> lease.attempt.equals(attempt));
        runWaiters();
    }

    /** Returns whether a reply that depends on a key's stored cell must wait for {@link #afterCurrent}. */
    boolean hides(Key key, @Nullable CellView held) {
        Lease lease = leases.isEmpty() ? null : leases.get(key);
        if (hasUnknownLeases() || lease == null) {
            return hasUnknownLeases;
        }
        return held == null
                || !(held.version().equals(lease.ballot) || held.version().equals(lease.next));
    }

    boolean hides(Key key, @Nullable ReadOutcome outcome) {
        return outcome instanceof ReadOutcome.Found found && hides(key, found.cell());
    }

    boolean hides(Key key, WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Stored stored && hides(key, stored.cell());
    }

    /** Sends a reply now, or after the current leases have ended if the reply would reveal an overwritten intent. */
    void send(PeerReply answer, boolean isHidden, Consumer<PeerReply> reply) {
        if (isHidden && reply instanceof TransactionReplies && !(answer instanceof PeerReply.Promised)) {
            // Reject instead of delaying: a transaction that has sent intents would wait for its own leases.
            reply.accept(new PeerReply.BallotRejected(answer.id(), answer.epoch(), Version.ZERO));
        } else if (isHidden) {
            afterCurrent(() -> reply.accept(answer));
        } else {
            reply.accept(answer);
        }
    }

    /** Runs a task when the current leases of all keys have ended, possibly before returning. */
    void afterCurrent(Runnable task) {
        waiters.add(new Waiter(clock.monotonicNanos(), task));
        runWaiters();
        scheduleExpiry();
    }

    private boolean hasUnknownLeases() {
        hasUnknownLeases = hasUnknownLeases && clock.monotonicNanos() - createdNanos < LEASE_NANOS;
        return hasUnknownLeases;
    }

    private void runWaiters() {
        while (!hasUnknownLeases() && !waiters.isEmpty() && !hasLeaseFrom(waiters.getFirst().sinceNanos)) {
            waiters.removeFirst().task.run();
        }
    }

    /** Returns whether a lease started at this time or earlier. */
    private boolean hasLeaseFrom(long nanos) {
        return !leases.isEmpty() && nanos - leases.firstEntry().getValue().startNanos >= 0;
    }

    private void scheduleExpiry() {
        if (!isExpiryScheduled && (hasUnknownLeases || !leases.isEmpty())) {
            long startNanos =
                    hasUnknownLeases ? createdNanos : leases.firstEntry().getValue().startNanos;
            isExpiryScheduled = true;
            timers.after(startNanos + LEASE_NANOS - clock.monotonicNanos(), this::expire);
        }
    }

    private void expire() {
        isExpiryScheduled = false;
        long expiredNanos = clock.monotonicNanos() - LEASE_NANOS;
        while (hasLeaseFrom(expiredNanos)) {
            leases.pollFirstEntry();
        }
        runWaiters();
        scheduleExpiry();
    }
}
