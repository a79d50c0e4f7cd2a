package io.murmur.quorum.read;

import io.murmur.model.Consistency;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import java.util.IdentityHashMap;

/**
 * The replicas that a read asks first. Sets of replicas are bit masks of indexes in the plan.
 *
 * @param nearest the replica indexes in order of preference
 * @param targets the nearest live replicas that meet the level, if any do
 * @param hedgeNanos the time after which the targets are overdue
 * @param isShared whether an earlier read has made this choice
 */
record ReplicaChoice(int alive, int[] nearest, int targets, long hedgeNanos, boolean isShared) {

    /** Lets the reads of one event-loop iteration use the same replicas, and thus share their messages. */
    static final class Chooser {
        private final CallContext context;

        /** Partitions with the same replicas share their rule objects. */
        private final IdentityHashMap<QuorumRule, ReplicaChoice> choices = new IdentityHashMap<>();

        Chooser(CallContext context) {
            this.context = context;
        }

        ReplicaChoice choose(ReplicaPlan plan, Consistency level) {
            QuorumRule rule = plan.rule(level);
            ReplicaChoice earlier = choices.get(rule);
            if (earlier != null) {
                return earlier;
            }
            ReplicaPlans plans = context.plans();
            int alive = plans.alive(plan);
            int[] nearest = plans.nearest(plan);
            int targets = rule.nearest(alive, nearest, plan);
            long hedgeNanos =
                    plans.hedgeDelayNanos(plan, targets == plan.localMask() ? targets : targets & ~plan.localMask());
            // The target of a probe may be stalled, and only a few reads can be hedged.
            if (!plans.wasProbe() && level instanceof Consistency.Named) {
                if (choices.isEmpty()) {
                    context.timers().afterCurrentTask(choices::clear);
                }
                choices.put(rule, new ReplicaChoice(alive, nearest, targets, hedgeNanos, true));
            }
            return new ReplicaChoice(alive, nearest, targets, hedgeNanos, false);
        }
    }
}
