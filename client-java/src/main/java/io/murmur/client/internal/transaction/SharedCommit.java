package io.murmur.client.internal.transaction;

import io.murmur.client.internal.connection.Futures;
import io.murmur.protocol.ClientRequest.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The runs of several transactions that form one commit. The <i>leader</i> runs its function, and passes its
 * {@link TransactionLog} to one <i>follower</i> after another, each of which runs its own function on its own thread.
 * The commit thereby orders them as they ran. Confined to the leader's thread.
 */
final class SharedCommit {

    /** The size from which no further follower is invited, which leaves each of them most of a commit's limits. */
    private static final int MAX_BYTES = 256 << 10;

    /**
     * Lends the log to a follower.
     *
     * @param requests read under the leader's locks, until the follower's deadline
     * @param steps the follower completes it with the steps that it has added, or with null if the commit must not
     *     include them. The leader completes it with null when it stops waiting
     * @param isCommitted false if the follower must run again; fails if the outcome is unknown
     */
    record Invitation(
            TransactionLog log,
            TransactionRequests requests,
            long deadlineNanos,
            CompletableFuture<@Nullable List<Step>> steps,
            CompletableFuture<Boolean> isCommitted)
            implements ConflictQueues.Turn {}

    private final TransactionLog log;
    private final TransactionRequests requests;

    /** A copy, because the log also gets the steps of a follower that is not included. */
    private final List<Step> steps;

    /** The index of the first step of each follower. */
    private final List<Integer> starts = new ArrayList<>();

    private final CompletableFuture<Boolean> isCommitted = new CompletableFuture<>();
    private long deadlineNanos;

    /** Starts with the leader's run. */
    SharedCommit(TransactionLog log, TransactionRequests requests, long deadlineNanos) {
        this.log = log;
        this.requests = requests;
        this.steps = new ArrayList<>(log.steps());
        this.deadlineNanos = deadlineNanos;
    }

    /** Adds the runs of the waiting transactions, until one cannot be included or the time is up. */
    void gather(List<ConflictQueues.Ticket> candidates, long maxNanos) {
        long endNanos = requests.nowNanos() + maxNanos;
        for (ConflictQueues.Ticket candidate : candidates) {
            long leftNanos = endNanos - requests.nowNanos();
            if (leftNanos <= 0 || log.bytes() > MAX_BYTES) {
                return;
            }
            Invitation invitation = candidate.invite(deadline -> new Invitation(
                    log, requests.forFollower(deadline), deadline, new CompletableFuture<>(), isCommitted));
            if (invitation != null) {
                List<Step> added = Futures.awaitOrComplete(invitation.steps(), leftNanos, null);
                if (added == null) {
                    return;
                }
                starts.add(steps.size());
                steps.addAll(added);
                deadlineNanos += Math.min(0, invitation.deadlineNanos() - deadlineNanos);
            }
        }
    }

    List<Step> steps() {
        return steps;
    }

    /** Returns the earliest deadline of the transactions. */
    long deadlineNanos() {
        return deadlineNanos;
    }

    int followers() {
        return starts.size();
    }

    /** Returns the number of followers before the one that has a step, or all of them if the leader has it. */
    int followersBefore(int step) {
        int started = (int) starts.stream().filter(start -> start <= step).count();
        return started == 0 ? followers() : started - 1;
    }

    /** Returns the future through which the followers learn the outcome. */
    CompletableFuture<Boolean> isCommitted() {
        return isCommitted;
    }
}
