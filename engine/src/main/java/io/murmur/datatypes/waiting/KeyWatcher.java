package io.murmur.datatypes.waiting;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.HandOff;
import io.murmur.peer.TrackingMessage.KeyVersion;
import io.murmur.peer.TrackingMessage.Ticket;
import io.murmur.peer.TrackingMessage.Waiting;
import io.murmur.peer.TrackingMessage.Watch;
import io.murmur.protocol.MemoryQuota;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Watches the keys that have {@link KeyWaiters} on this node, and reports this replica's changes to the nodes that
 * watch them. Confined to one shard's thread.
 *
 * <p>A replica reports the version that it stores after each change, and in reply to each renewal of the watch. The
 * next report therefore replaces a lost one. While a replica does not reply, or the replicas disagree, each renewal
 * wakes the waiters. That also serves the waiters whose watch a replica has no memory for.
 *
 * <p>Taking an element is a write, so the reported versions name the nodes that compete for a key. Each of these nodes
 * receives the {@linkplain Ticket tickets} of this node's first waiters. All other nodes learn only that a command is
 * blocked, so that they start a {@linkplain HandOffs hand-off} after a push.
 */
public final class KeyWatcher implements CellObserver {

    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(1);

    /** A replica forgets a watch that is not renewed within this time. */
    private static final Duration LEASE = RENEWAL_INTERVAL.multipliedBy(2);

    /**
     * If another node's waiter is first, this node's waiters read the key this long after a change, in case that waiter
     * has left elements.
     */
    private static final Duration CHECK_DELAY = Duration.ofMillis(100);

    /**
     * If another node's waiter does not take an available element within this time, the waiter is skipped until its
     * node sends its ticket again.
     */
    private static final Duration MAX_YIELD = Duration.ofMillis(500);

    /** Estimated heap size of a watch on either side, without the bytes of its key. */
    private static final int OVERHEAD_BYTES = 384;

    private final MemoryQuota.Account watchMemory;
    private final MemoryQuota.Account leaseMemory;
    private final QuorumEnvironment environment;
    private final Caches caches;
    private final ReplicaPlans plans;
    private final KeyWaiters waiters;
    private final HandOffs handOffs;
    private final Map<Key, WatchedKey> watched = new HashMap<>();

    /** The nodes that watch each key of this replica, with the timers that end their leases. */
    private final Map<Key, Map<NodeId, Timer>> leases = new HashMap<>();

    /** The keys for which {@link #checkLater} has scheduled a check. */
    private final Set<Key> delayed = new HashSet<>();

    /** The latest tickets of other nodes. */
    private final Table<Key, NodeId, Waiting> remote = HashBasedTable.create();

    /** Creates a watcher. The watches that outlive their waiters, and the leases, use at most {@code maxBytes}. */
    public KeyWatcher(
            QuorumEnvironment environment, Caches caches, ReplicaPlans plans, KeyWaiters waiters, long maxBytes) {
        MemoryQuota quota = MemoryQuota.forConnections(maxBytes);
        this.watchMemory = quota.newAccount();
        this.leaseMemory = quota.newAccount();
        this.environment = environment;
        this.caches = caches;
        this.plans = plans;
        this.waiters = waiters;
        this.handOffs = new HandOffs(environment, waiters);
    }

    /**
     * Starts watching a key for a waiter of this node, and sends the changed tickets to other nodes. The watch ends
     * when a renewal finds no local waiter for the key, or with the last waiter if memory is short.
     */
    void onAddedOrRemoved(Key key, Waiter waiter) {
        if (waiter.node() == null) {
            WatchedKey state = watched.computeIfAbsent(key, WatchedKey::new);
            // Any number of readers can be first, so their list is computed only if it could change the message.
            if (waiter.ticket().queue() >= 0 || !state.sent.hasBlockedCommand()) {
                state.sendTickets(false);
            }
            if (!state.isCounted && waiters.firstLocal(key).isEmpty()) {
                state.end();
            }
        }
    }

    private static long bytesOf(Key key) {
        return (long) OVERHEAD_BYTES + key.bytes().length;
    }

    void onYield(Waiter earlier) {
        environment.timers().after(MAX_YIELD, () -> waiters.remove(earlier));
    }

    /** Replaces the waiters of another node, until its next message or the end of the lease. */
    @SuppressWarnings("ReferenceEquality") // Messages that renew the same tickets are equal.
    public void receive(NodeId from, Waiting message) {
        Key key = message.key();
        if (!remote.contains(key, from) && leaseMemory.add(bytesOf(key)) != null) {
            return;
        }
        replace(key, from, remote.put(key, from, message), message);
        environment.timers().after(LEASE, () -> {
            if (remote.get(key, from) == message) {
                forget(key, from);
            }
        });
    }

    private void forget(Key key, NodeId node) {
        Waiting previous = remote.remove(key, node);
        if (previous != null) {
            leaseMemory.release(bytesOf(key));
            replace(key, node, previous, new Waiting(key, List.of(), false));
        }
    }

    private void replace(Key key, NodeId node, @Nullable Waiting previous, Waiting next) {
        if (next.hasBlockedCommand() != (previous != null && previous.hasBlockedCommand())) {
            waiters.countBlocked(key, next.hasBlockedCommand() ? 1 : -1);
        }
        Function<Ticket, Waiter> toWaiter = ticket -> waiters.remoteWaiter(ticket, node, key);
        next.tickets().forEach(ticket -> waiters.add(toWaiter.apply(ticket)));
        if (previous != null && !next.tickets().containsAll(previous.tickets())) {
            previous.tickets().stream()
                    .filter(it -> !next.tickets().contains(it))
                    .map(toWaiter)
                    .forEach(waiters::remove);
            handOffs.onTicketsRemoved(key);
        }
    }

    /** Implements {@link KeyWaiters#handOff}. A node that does not reply is skipped until its next renewal. */
    void handOff(Key key, Runnable callback) {
        List<NodeId> peers = List.copyOf(
                Maps.filterValues(remote.row(key), Waiting::hasBlockedCommand).keySet());
        handOffs.start(key, peers, silent -> {
            silent.forEach(node -> forget(key, node));
            callback.run();
        });
    }

    /** Processes another node's request for a hand-off, or its reply. */
    public void receive(NodeId from, HandOff message) {
        Key key = message.key();
        WatchedKey state = watched.get(key);
        // The sender is writing the key, and needs no further hand-offs once the commands have left.
        if (!message.isReply() && (state == null || state.writers.add(from))) {
            environment.network().send(from, state == null ? new Waiting(key, List.of(), false) : state.sent);
        }
        handOffs.receive(from, message);
    }

    void checkLater(Key key) {
        if (delayed.add(key)) {
            environment.timers().after(CHECK_DELAY, () -> {
                delayed.remove(key);
                waiters.firstLocal(key).forEach(waiter -> waiter.wakeUp().run());
            });
        }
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

        /** The other nodes that have written the key during this watch. */
        private final Set<NodeId> writers = new LinkedHashSet<>();

        /** The last message for the writers. */
        private Waiting sent;

        /** Whether the other nodes have been notified of a blocked command since the last renewal. */
        private boolean isAnnounced;

        /** Whether the watch may outlive its waiters, whose connections account for its memory while they wait. */
        private final boolean isCounted;

        private @Nullable Timer renewal;

        WatchedKey(Key key) {
            this.key = key;
            this.sent = new Waiting(key, List.of(), false);
            this.isCounted = watchMemory.add(bytesOf(key)) == null;
            renew();
        }

        private void end() {
            Timers.cancel(renewal);
            watched.remove(key);
            watchMemory.release(isCounted ? bytesOf(key) : 0);
        }

        private void renew() {
            CacheSettings cache = caches.getOrUnusedDatabase(key.cache());
            replicas = cache == null ? List.of() : plans.plan(key.slot(), cache).owners();
            versions.keySet().retainAll(replicas);
            silent = new HashSet<>(replicas);
            replicas.forEach(replica -> environment.network().send(replica, new Watch(key)));
            renewal = environment.timers().after(RENEWAL_INTERVAL, this::tick);
        }

        void sendTickets(boolean evenIfUnchanged) {
            List<Ticket> tickets = waiters.firstLocal(key).stream()
                    .map(Waiter::ticket)
                    .filter(ticket -> ticket.queue() >= 0)
                    .limit(TrackingMessage.MAX_TICKETS)
                    .toList();
            boolean hasCommand = !waiters.firstCommands(key).isEmpty();
            Waiting previous = sent;
            sent = new Waiting(key, tickets, hasCommand);
            if (!sent.equals(previous) || (evenIfUnchanged && (hasCommand || !tickets.isEmpty()))) {
                writers.forEach(node -> environment.network().send(node, sent));
            }
            if (hasCommand && !isAnnounced) {
                isAnnounced = true;
                environment.ring().current().members().stream()
                        .map(Member::id)
                        .filter(node -> isPeer(node) && !writers.contains(node))
                        .forEach(node -> environment.network().send(node, new Waiting(key, List.of(), true)));
            }
        }

        private void tick() {
            writers.removeIf(node -> !isPeer(node));
            isAnnounced = false;
            sendTickets(true);
            if (waiters.firstLocal(key).isEmpty()) {
                end();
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
            if (isPeer(version.node()) && writers.add(version.node())) {
                sendTickets(true);
            }
            if (!version.equals(versions.put(replica, version))
                    && versions.values().stream()
                                    .filter(other -> !version.isAfter(other))
                                    .count()
                            >= Math.min(2, replicas.size())) {
                waiters.wake(key);
            }
        }
    }

    private boolean isPeer(NodeId node) {
        return !node.equals(environment.self()) && environment.ring().current().member(node) != null;
    }

    // ---- the replica's side

    /** Starts or renews another node's watch, and reports the stored version. */
    public void receive(NodeId from, Watch watch) {
        Key key = watch.key();
        if (!leases.containsKey(key) && leaseMemory.add(bytesOf(key)) != null) {
            return;
        }
        Map<NodeId, Timer> nodes = leases.computeIfAbsent(key, ignored -> new LinkedHashMap<>());
        Timer previous = nodes.put(from, environment.timers().after(LEASE, () -> {
            nodes.remove(from);
            if (leases.remove(key, Map.of())) {
                leaseMemory.release(bytesOf(key));
            }
        }));
        Timers.cancel(previous);
        environment.storage().read(key, outcome -> {
            if (outcome instanceof ReadOutcome.Found found) {
                report(Set.of(from), key, found.cell());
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
        if (nodes != null) {
            report(nodes.keySet(), key, written);
        }
    }

    /** Does nothing, because the reply to the next renewal of each watch reports the key's new version. */
    @Override
    public void changed(int firstSlot, int lastSlot) {}
}
