package io.murmur.quorum.read;

import io.murmur.model.stats.RetryBudget;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Hedges one read: sends requests to other replicas when a replica is slower than its 99th percentile (Dean and
 * Barroso, "The Tail at Scale", 2013). {@link RetryBudget} limits these requests, unless the slow replica has
 * stalled or is down. Not thread-safe.
 */
final class HedgedRead {

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(10);

    /** A replica that sends this shard no reply during this many checks is considered stalled. */
    private static final int CHECKS_UNTIL_STALLED = 5;

    private final CallContext context;
    private final ReplicaPlan plan;
    private final RetryBudget limiter;
    private final PendingRead read;

    /** Each replica's total reply count when hedging started, by replica index. */
    private long[] initialReplyCounts = {};

    private int checks;
    private @Nullable Timer timer;

    HedgedRead(PendingRead read, RetryBudget limiter) {
        this.context = read.context();
        this.plan = read.plan();
        this.limiter = limiter;
        this.read = read;
    }

    /** Starts hedging after a delay, or immediately if that is not positive. */
    void start(long delayNanos) {
        if (delayNanos > 0) {
            timer = context.timers().after(delayNanos, () -> start(0));
            return;
        }
        initialReplyCounts = new long[plan.size()];
        for (int index = 0; index < plan.size(); index++) {
            initialReplyCounts[index] = replyCount(index);
        }
        check();
    }

    /** Stops hedging, because the read has ended. */
    void cancel() {

        Timers.cancel(timer);
    }

    private void check() {
        int spares = read.spareReplicas();
        if (spares == 0) {
            return;
        }
        checks++;
        if (isAnyReplicaStalled()) {
            read.requestCells(spares, Reason.REPLACEMENT);
        } else if (limiter.tryAcquire(Integer.bitCount(spares))) {
            context.counters().add(QuorumCounter.HEDGES, Integer.bitCount(spares));
            read.requestCells(spares, Reason.HEDGE);
        }
        if (read.spareReplicas() != 0) {
            // Keep checking, or the read would wait for a stalled replica until its deadline. Clients that wait for
            // that replica send no further reads, so the hedge budget is not refilled.
            timer = context.timers().after(CHECK_INTERVAL, this::check);
        }
    }

    /** Returns whether an awaited replica is down or has stopped replying to all requests. */
    private boolean isAnyReplicaStalled() {
        int stalled = ~context.plans().alive(plan);
        for (int index = 0; index < plan.size(); index++) {
            if (checks > CHECKS_UNTIL_STALLED && replyCount(index) == initialReplyCounts[index]) {
                stalled |= 1 << index;
            }
        }
        return (stalled & read.awaited()) != 0;
    }

    private long replyCount(int index) {
        return context.calls().replyCount(plan.node(index));
    }
}
