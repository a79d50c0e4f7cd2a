package io.murmur.engine.eviction;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.FullCaches;
import io.murmur.quorum.common.QuorumEnvironment;
import java.util.List;

/**
 * Reports this node's full caches to the other nodes of its region. Those nodes need the report if they store other
 * keys than this node, because they may not be full themselves. Confined to the shard's thread.
 */
final class FullCacheReporter {

    private static final long REPEAT_NANOS = FullCaches.VALIDITY.toNanos() / 5;

    private final QuorumEnvironment environment;
    private List<String> reported = List.of();
    private long reportedNanos;

    FullCacheReporter(QuorumEnvironment environment) {
        this.environment = environment;
    }

    /** Sends the names of the full caches if they have changed, or if the report must be repeated to remain valid. */
    void report(List<CacheSettings> fullCaches) {
        if (fullCaches.isEmpty() && reported.isEmpty()) {
            return;
        }
        Ring ring = environment.ring().current();
        List<NodeId> peers = ring.members().stream()
                .filter(member -> member.region().equals(ring.regionOf(environment.self()))
                        && !member.id().equals(environment.self()))
                .map(Member::id)
                .toList();
        List<String> names = fullCaches.stream()
                .filter(cache -> cache.replicas() <= peers.size())
                .map(CacheSettings::name)
                .toList();
        long now = environment.clock().monotonicNanos();
        if (!names.equals(reported) || (!names.isEmpty() && now - reportedNanos > REPEAT_NANOS)) {
            reported = names;
            reportedNanos = now;
            peers.forEach(peer -> environment.network().send(peer, new FullCaches(0, names)));
        }
    }
}
