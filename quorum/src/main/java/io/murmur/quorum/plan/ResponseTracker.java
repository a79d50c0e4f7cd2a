package io.murmur.quorum.plan;

/** Counts replica acknowledgements and failures against a quorum rule. Duplicate replies count once. */
public final class ResponseTracker {

    private final ReplicaPlan plan;
    private final QuorumRule rule;
    private int acknowledged;
    private int failed;

    /**
     * Creates a tracker with no acknowledgements.
     *
     * @param possible the replicas that may reply; all others start as failed
     */
    public ResponseTracker(ReplicaPlan plan, QuorumRule rule, int possible) {
        this.plan = plan;
        this.rule = rule;
        this.failed = plan.all() & ~possible;
    }

    public void acknowledge(int index) {
        acknowledged |= 1 << index;
        failed &= ~(1 << index);
    }

    /** Clears a replica's failure, because it may acknowledge after all. */
    public void clearFailure(int index) {
        failed &= ~(1 << index);
    }

    /** Marks a replica as failed, unless it has already acknowledged. */
    public void markFailed(int index) {
        failed |= (1 << index) & ~acknowledged;
    }

    public boolean isMet() {
        return rule.isMetBy(acknowledged, plan);
    }

    /** Returns whether the rule cannot be met even if all outstanding replicas acknowledge. */
    public boolean cannotSucceed() {
        return !rule.isMetBy(possible(), plan);
    }

    /** Returns the number of acknowledgements that count towards the rule. */
    public int counted() {
        return rule.counted(acknowledged, plan);
    }

    /** Returns the number that {@link #counted} must reach. */
    public int required() {
        return rule.required(acknowledged, plan);
    }

    /** Returns the replicas that have acknowledged or still may, as a bit mask. */
    public int possible() {
        return plan.all() & ~failed;
    }

    public int acknowledged() {
        return acknowledged;
    }
}
