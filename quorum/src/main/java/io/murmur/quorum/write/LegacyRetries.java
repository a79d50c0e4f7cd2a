package io.murmur.quorum.write;

import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Limits when the coordinator restamps one round of a write whose client has no client id. Such a client retries with
 * its first version, so a retry can miss the restamped cell, which may then overwrite a later write. These rules make
 * that rare, but not impossible (decision 0080). Only cluster version 5 and its clients need this class.
 *
 * <p>Sets of replicas are bit masks of indexes in the plan.
 */
final class LegacyRetries {

    /** A clear is restamped for at most a quarter of its timeout, because the Java client retries after a third. */
    private static final int CLEAR_RESTAMP_DIVISOR = 4;

    private final CallContext context;
    private final WriteCall call;
    private final IdempotencyKey origin;
    private final ReplicaPlan plan;
    private final QuorumRule rule;

    private int supersededBy;
    private @Nullable Version versionToAdopt;

    LegacyRetries(CallContext context, WriteCall call, IdempotencyKey origin, ReplicaPlan plan, QuorumRule rule) {
        this.context = context;
        this.call = call;
        this.origin = origin;
        this.plan = plan;
        this.rule = rule;
    }

    /** Records that a replica has a newer cell or promise. */
    void onSuperseded(int index) {
        supersededBy |= 1 << index;
    }

    /** Records that another coordinator has restamped an earlier attempt. */
    void onRestampedElsewhere(Version version) {
        if (versionToAdopt == null || version.isAfter(versionToAdopt)) {
            versionToAdopt = version;
        }
    }

    /**
     * Returns the version of a restamped earlier attempt, or null. The next round must use it: a third version could
     * overwrite the values of clients that saw the second.
     */
    @Nullable
    Version versionToAdopt() {
        return versionToAdopt;
    }

    /**
     * Returns whether a retry is unlikely to miss a restamped cell: a quorum has replied, or no quorum can acknowledge
     * the old version.
     */
    boolean hasRepliesForRestamp(int replied) {
        return rule.isMetBy(replied, plan) || !rule.isMetBy(plan.all() & ~supersededBy, plan);
    }

    /** Returns whether the write may be restamped without the remaining replies. */
    boolean canRestampEarly(int replied) {
        return !isLate() && versionToAdopt == null && hasRepliesForRestamp(replied);
    }

    /** Returns whether the client cannot have retried the write elsewhere since this node started it. */
    boolean mayRestamp(long nowNanos) {
        return nowNanos - call.startedNanos() <= restampWindowNanos();
    }

    /**
     * Returns those of the replicas that cannot reply on which the client may have completed a late write. They are
     * ignored if they meet the level alone, as at ONE, or a client whose clock is behind could never succeed.
     */
    int possibleHolders(int silent) {
        return isLate() && !rule.isMetBy(silent, plan) ? silent : 0;
    }

    private boolean isLate() {
        return context.times().attemptAgeNanos(call.arrivedNanos(), origin) > restampWindowNanos();
    }

    /** Returns the minimum time between two attempts of the client, which waits longer for a clear. */
    private long restampWindowNanos() {
        long timeoutNanos = call.deadlineNanos() - call.startedNanos();
        return RangeTombstone.isKey(call.key())
                ? Math.min(timeoutNanos, PendingWrite.MAX_CLEAR_DELAY_NANOS) / CLEAR_RESTAMP_DIVISOR
                : CallTimes.MIN_CLIENT_RETRY_NANOS;
    }
}
