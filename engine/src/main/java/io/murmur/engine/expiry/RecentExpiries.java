package io.murmur.engine.expiry;

import io.murmur.model.Cell;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.paxos.ExpiryCommits;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;

/**
 * Remembers the recent expiries that other nodes have committed on this replica. If such a node fails, this class
 * publishes their events again, because the node may have failed before publishing them. Confined to the shard's
 * thread.
 */
final class RecentExpiries {

    /** How long an expiry is remembered. This is long enough to detect that its node is down. */
    private static final long RETENTION_MILLIS = 30_000;

    private static final int MAX_PER_NODE = 4 * ExpirySweeper.MAX_IN_FLIGHT;

    private record Committed(Key key, Expiration expiration, long committedMillis) {}

    private final QuorumEnvironment environment;
    private final ExpiryCommits commits;
    private final Map<NodeId, Deque<Committed>> byWriter = new TreeMap<>();

    RecentExpiries(QuorumEnvironment environment, ExpiryCommits commits) {
        this.environment = environment;
        this.commits = commits;
    }

    void onStored(Key key, Cell cell) {
        Expiration expiration = Expiration.recordedIn(cell);
        NodeId writer = cell.version().node();
        // The writer may not be a member: a transaction rewrites tombstones under an id that belongs to no node.
        if (expiration != null
                && environment.clock().wallMillis() - cell.version().wallMillis() < RETENTION_MILLIS
                && !writer.equals(environment.self())
                && environment.ring().current().member(writer) != null) {
            Deque<Committed> recent = byWriter.computeIfAbsent(writer, node -> new ArrayDeque<>());
            recent.add(new Committed(key, expiration, cell.version().wallMillis()));
            if (recent.size() > MAX_PER_NODE) {
                recent.remove();
            }
        }
    }

    /** Publishes the remembered expiries of the nodes that are down, and forgets old expiries. */
    void check() {
        long oldMillis = environment.clock().wallMillis() - RETENTION_MILLIS;
        byWriter.forEach((writer, recent) -> {
            boolean isDown = !environment.liveness().isAlive(writer);
            while (!recent.isEmpty() && (isDown || recent.element().committedMillis() < oldMillis)) {
                Committed oldest = recent.remove();
                if (isDown) {
                    commits.publish(oldest.key(), oldest.expiration());
                }
            }
        });
        byWriter.values().removeIf(Deque::isEmpty);
    }
}
