package io.murmur.datatypes.waiting;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.TrackingMessage.KeyVersion;
import io.murmur.cluster.message.TrackingMessage.Watch;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.plan.ReplicaPlans;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Watches the keys that have {@link KeyWaiters} on this node, and reports this replica's changes to the nodes that
 * watch them. Confined to one shard's thread.
 *
 * <p>A replica reports the version that it stores after each change, and in reply to each renewal of the watch. The
 * next report therefore replaces a lost one. While a replica does not reply, or the replicas disagree, each renewal
 * wakes the waiters.
 */
public final class KeyWatcher implements CellObserver {

    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(1);

    /** A replica forgets a watch that is not renewed within this time. */
    private static final Duration LEASE = RENEWAL_INTERVAL.multipliedBy(2);

    /** If the writer's node watches the key, other nodes are notified this much later, so that they do not race it. */
    private static final Duration REPORT_DELAY = Duration.ofMillis(100);

    private final QuorumEnvironment environment;
    private final Caches caches;
    private final ReplicaPlans plans;
    private final KeyWaiters waiters;
    private final Map<Key, WatchedKey> watched = new HashMap<>();

    /** The nodes that watch each key of this replica, with the timers that end their leases. */
    private final Map<Key, Map<NodeId, Timer>> leases = new HashMap<>();

    /** The keys for which a delayed report is scheduled. */
    private final Set<Key> delayed = new HashSet<>();

    public KeyWatcher(QuorumEnvironment environment, Caches caches, ReplicaPlans plans, KeyWaiters waiters) {
        this.environment = environment;
        this.caches = caches;
        this.plans = plans;
        this.waiters = waiters;
    }

    /** Watches a key until a renewal finds it without waiters. */
    public void watch(Key key) {
        watched.computeIfAbsent(key, WatchedKey::new);
    }

    /** Processes a replica's report. */
    public void receive(NodeId from, KeyVersion report) {
        WatchedKey key = watched.get(report.key());
        if (key != null) {
            key.onReport(from, report.version());
        }
    }

    /** The state of this node's watch on a key. */
    private final class WatchedKey {
        private final Key key;
        private final Map<NodeId, Version> versions = new HashMap<>();

        /** The replicas that have not reported since the last renewal. */
        private Set<NodeId> silent = new HashSet<>();

        private List<NodeId> replicas = List.of();

        WatchedKey(Key key) {
            this.key = key;
            renew();
        }

        private void renew() {
            CacheSettings cache = caches.getOrUnusedDatabase(key.cache());
            replicas = cache == null ? List.of() : plans.plan(key.slot(), cache).owners();
            versions.keySet().retainAll(replicas);
            silent = new HashSet<>(replicas);
            replicas.forEach(replica -> environment.network().send(replica, new Watch(key)));
            environment.timers().after(RENEWAL_INTERVAL, this::tick);
        }

        private void tick() {
            if (!waiters.hasWaiters(key)) {
                watched.remove(key);
                return;
            }
            if (!silent.isEmpty() || Set.copyOf(versions.values()).size() != 1) {
                waiters.wake(key);
            }
            renew();
        }

        /** Wakes the waiters, unless only one of several replicas has the change, which a read would likely miss. */
        void onReport(NodeId replica, Version version) {
            silent.remove(replica);
            if (!version.equals(versions.put(replica, version))
                    && versions.values().stream()
                                    .filter(other -> !version.isAfter(other))
                                    .count()
                            >= Math.min(2, replicas.size())) {
                waiters.wake(key);
            }
        }
    }

    // ---- the replica's side

    /** Starts or renews another node's watch, and reports the stored version. */
    public void receive(NodeId from, Watch watch) {
        Key key = watch.key();
        Map<NodeId, Timer> nodes = leases.computeIfAbsent(key, ignored -> new LinkedHashMap<>());
        Timer previous = nodes.put(from, environment.timers().after(LEASE, () -> {
            nodes.remove(from);
            leases.remove(key, Map.of());
        }));
        if (previous != null) {
            previous.cancel();
        }
        reportStored(Set.of(from), key);
    }

    private void reportStored(Set<NodeId> nodes, Key key) {
        environment.storage().read(key, outcome -> {
            if (outcome instanceof ReadOutcome.Found found) {
                report(nodes, key, found.cell());
            }
        });
    }

    private void report(Set<NodeId> nodes, Key key, @Nullable Cell cell) {
        boolean hasExpired = cell instanceof Cell.Live
                && Cell.visible(cell, environment.clock().wallMillis()) == null;
        KeyVersion report = new KeyVersion(key, cell == null || hasExpired ? Version.ZERO : cell.version());
        nodes.forEach(node -> environment.network().send(node, report));
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        Map<NodeId, Timer> nodes = leases.isEmpty() ? null : leases.get(key);
        if (nodes == null) {
            return;
        }
        NodeId writer = written.version().node();
        boolean isDelayed = nodes.size() > 1 && nodes.containsKey(writer);
        report(isDelayed ? Set.of(writer) : nodes.keySet(), key, written);
        if (isDelayed && delayed.add(key)) {
            environment.timers().after(REPORT_DELAY, () -> {
                delayed.remove(key);
                reportStored(nodes.keySet(), key);
            });
        }
    }

    /** Does nothing, because the next renewal reports the result. */
    @Override
    public void changed(int firstSlot, int lastSlot) {}
}
