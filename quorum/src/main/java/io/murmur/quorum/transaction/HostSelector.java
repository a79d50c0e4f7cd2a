package io.murmur.quorum.transaction;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects the node that hosts the transactions on contended keys: the first responsive replica in this region. The
 * choice affects only throughput. Nodes that choose differently compete for the locks.
 */
final class HostSelector {

    /** Time for which a host is avoided after a failure. The failure detector covers longer outages. */
    static final long BACKOFF_NANOS = Duration.ofMillis(500).toNanos();

    /** A host's failure to reply, with the number of its replies to all requests until then. */
    private record Silence(long sinceNanos, long replyCount) {}

    private final CallContext context;
    private final Map<NodeId, Silence> silences = new HashMap<>();

    HostSelector(CallContext context) {
        this.context = context;
    }

    /** Returns the host for keys of one cache and slot, or null if this node must run the transaction itself. */
    @Nullable
    NodeId select(List<Key> keys, Consistency level) {
        CacheSettings cache = context.settings().caches().get(keys.getFirst().cache());
        if (cache == null || keys.stream().anyMatch(key -> context.rejection(key, cache) != null)) {
            return null;
        }
        ReplicaPlan plan = context.plans().plan(keys.getFirst(), cache.replicas());
        // A transaction across regions takes longer than a guest waits.
        if (!(plan.isWithinLocalRegion() || plan.staysInRegion(level))
                || context.clockGate().writeRejection(level, plan) != null) {
            return null;
        }
        silences.values().removeIf(silence -> !isRecent(silence));
        int candidates = context.plans().alive(plan) & ~plan.remoteReplicas();
        for (int index = 0; index < plan.size() && index != plan.self(); index++) {
            if ((candidates & (1 << index)) != 0 && !hasJustFailed(plan.node(index))) {
                return plan.node(index);
            }
        }
        return null;
    }

    /** Avoids a host until it replies to any request, or the backoff has passed. */
    void recordSilence(NodeId host) {
        silences.put(host, new Silence(context.now(), context.calls().replyCount(host)));
    }

    /** Returns whether this shard has just waited for a host in vain, and need not wait again for its locks. */
    boolean hasJustFailed(NodeId host) {
        Silence silence = silences.get(host);
        return silence != null && isRecent(silence) && !hasReplied(host, silence);
    }

    private boolean isRecent(Silence silence) {
        return context.now() - silence.sinceNanos() < BACKOFF_NANOS;
    }

    private boolean hasReplied(NodeId host, Silence silence) {
        return context.calls().replyCount(host) != silence.replyCount();
    }
}
