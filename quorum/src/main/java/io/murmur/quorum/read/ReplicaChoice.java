package io.murmur.quorum.read;

import io.murmur.model.Consistency;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.spi.Timers.Timer;
import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import java.util.Queue;

/**
 * The replicas that the reads of one event-loop iteration ask first, and the timer after which these replicas are
 * overdue. The requests leave together, so one timer serves all reads. Sets of replicas are bit masks of indexes in the
 * plan.
 */
final class ReplicaChoice {

    private final int alive;

    /** The replica indexes in order of preference. */
    private final int[] nearest;

    /** The nearest live replicas that meet the level, if any do. */
    private final int targets;

    /** The time after which the targets are overdue. */
    private final long hedgeNanos;

    /** The reads that wait for the timer. They usually complete in this order. */
    private final Queue<PendingRead> waiting = new ArrayDeque<>(1);

    private Timer timer = () -> {};
    private boolean isShared;

    private ReplicaChoice(ReplicaPlans plans, ReplicaPlan plan, QuorumRule rule) {
        alive = plans.alive(plan);
        nearest = plans.nearest(plan);
        targets = rule.nearest(alive, nearest, plan);
        hedgeNanos = plans.hedgeDelayNanos(plan, targets == plan.localMask() ? targets : targets & ~plan.localMask());
    }

    int alive() {
        return alive;
    }

    int[] nearest() {
        return nearest;
    }

    int targets() {
        return targets;
    }

    long hedgeNanos() {
        return hedgeNanos;
    }

    /** Returns whether more than one read has used this choice. */
    boolean isShared() {
        return isShared;
    }

    /** Notifies a read when the targets are overdue, unless it has been {@linkplain #unwatch removed} by then. */
    void watch(PendingRead read) {
        if (waiting.isEmpty()) {
            timer = read.context().timers().after(hedgeNanos, () -> {
                while (!waiting.isEmpty()) {
                    waiting.remove().onOverdue();
                }
            });
        }
        waiting.add(read);
    }

    void unwatch(PendingRead read) {
        if (waiting.remove(read) && waiting.isEmpty()) {
            timer.cancel();
        }
    }

    /** Lets the reads of one event-loop iteration use the same replicas, and thus share their messages. */
    static final class Chooser {
        private final CallContext context;

        /**
         * The choices of this iteration. Partitions with the same replicas share their rule objects, and thus their
         * choice.
         */
        private final IdentityHashMap<QuorumRule, ReplicaChoice> choices = new IdentityHashMap<>();

        Chooser(CallContext context) {
            this.context = context;
        }

        ReplicaChoice choose(ReplicaPlan plan, Consistency level) {
            QuorumRule rule = plan.rule(level);
            ReplicaChoice earlier = choices.get(rule);
            if (earlier != null) {
                earlier.isShared = true;
                return earlier;
            }
            ReplicaChoice choice = new ReplicaChoice(context.plans(), plan, rule);
            // Do not share a round-robin probe: its target may be stalled, and the hedge budget covers only a few
            // reads.
            if (!context.plans().wasProbe() && level instanceof Consistency.Named) {
                if (choices.isEmpty()) {
                    context.timers().afterCurrentTask(choices::clear);
                }
                choices.put(rule, choice);
            }
            return choice;
        }
    }
}
