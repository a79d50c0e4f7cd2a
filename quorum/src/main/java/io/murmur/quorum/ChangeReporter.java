package io.murmur.quorum;

import io.murmur.kernel.CellObserver;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.ClearMark;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.data.ReservedKey;
import io.murmur.kernel.message.TrackingMessage;
import io.murmur.kernel.message.TrackingMessage.Change;
import io.murmur.kernel.ring.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reporter of changes to a shard's replica, for nodes whose clients keep values ({@link ChangeTracker}). Every cell that the storage takes is reported, be it written,
 * handed over as a hint, repaired or copied: so a change is heard of whatever has become of the node that coordinated it. On the shard's thread.
 */
public final class ChangeReporter implements CellObserver {

    /** Who has not asked for so long is told no more. */
    static final Duration LEASE = Duration.ofSeconds(5);

    /** They keep nothing that could be old; a message for each change would cost as much as the change. */
    private static final Duration PATIENCE_OF_FOLLOWERS = Duration.ofMillis(50);

    /** Keys in one message, unless it is a single one. */
    private static final int MOST_BYTES = 64 << 10;

    private final QuorumEnvironment environment;
    private final int shard;
    private final int shards;
    private final Map<Asker, Listener> listeners = new HashMap<>();

    /**
     * Tracker of a node, which may have several.
     *
     * @param id of what it tracks
     */
    private record Asker(NodeId node, long id) {}

    ChangeReporter(QuorumEnvironment environment, int shard, int shards) {
        this.environment = environment;
        this.shard = shard;
        this.shards = shards;
    }

    /** Has a node be told of changes from now on. */
    void receive(NodeId from, TrackingMessage.Track track) {
        Asker asker = new Asker(from, track.id());
        Listener listener = listeners.get(asker);
        if (listener == null) {
            listeners.values().removeIf(Listener::hasLapsed);
            listener = new Listener(asker, track);
            listeners.put(asker, listener);
        }
        listener.heardNanos = environment.clock().monotonicNanos();
        listener.report();
    }

    /** Returns whether some node is to be told when values of a cache expire. */
    boolean reportsExpiriesOf(String cache) {
        return listeners.values().stream()
                .anyMatch(
                        listener -> listener.withExpiries && !listener.hasLapsed() && listener.caches.contains(cache));
    }

    /** Reports that a key's value has expired. */
    void expired(Key key) {
        for (Listener listener : listeners.values()) {
            if (listener.withExpiries && listener.caches.contains(key.cache())) {
                listener.noteExpired(key);
            }
        }
    }

    @Override
    public void changed(Key key, @Nullable Cell former, Cell now) {
        if (!listeners.isEmpty() && (former == null || now.version().isAfter(former.version()))) {
            overwritten(key, now);
        }
    }

    @Override
    public void overwritten(Key key, Cell written) {
        // What is evicted was not changed, and what the cluster keeps for itself is nobody's.
        if (!listeners.isEmpty()
                && !ClearMark.isEviction(key, written.version())
                && !Cell.isGhost(written)
                && !ReservedKey.is(key)) {
            String cache = ClearMark.cacheOf(key.cache());
            for (Listener listener : listeners.values()) {
                if (listener.caches.contains(cache)) {
                    listener.note(new Change(key, written.version()));
                }
            }
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // The other owners hold what this one has lost, and what was purged had been absent before.
    }

    /** Node that is told of changes. */
    private final class Listener {
        private final Asker asker;
        private final Set<String> caches;
        private final boolean withExpiries;
        private final long stream = environment.random().nextLong();
        private final List<Change> changes = new ArrayList<>();
        private final List<Key> expired = new ArrayList<>();
        private long bytes;
        private long reports;
        private long heardNanos;
        private boolean isDue;

        Listener(Asker asker, TrackingMessage.Track track) {
            this.asker = asker;
            this.caches = Set.copyOf(track.caches());
            this.withExpiries = track.withExpiries();
        }

        boolean hasLapsed() {
            return environment.clock().monotonicNanos() - heardNanos > LEASE.toNanos();
        }

        /** Whatever changes in one turn of the thread is reported together; for followers, whatever changes within a moment. */
        void note(Change change) {
            changes.add(change);
            reportSoon(changes.size(), change.key());
        }

        void noteExpired(Key key) {
            expired.add(key);
            reportSoon(expired.size(), key);
        }

        private void reportSoon(int size, Key latest) {
            bytes += latest.bytes().length;
            if (size == TrackingMessage.MAX_CHANGES || bytes > MOST_BYTES) {
                report();
            } else if (!isDue) {
                isDue = true;
                environment.timers().after(withExpiries ? PATIENCE_OF_FOLLOWERS : Duration.ZERO, this::reportDue);
            }
        }

        private void reportDue() {
            isDue = false;
            if (hasLapsed()) {
                listeners.remove(asker, this);
            } else if (!changes.isEmpty() || !expired.isEmpty()) {
                report();
            }
        }

        void report() {
            environment
                    .network()
                    .send(
                            asker.node(),
                            new TrackingMessage.Changes(
                                    asker.id(),
                                    stream,
                                    shard,
                                    shards,
                                    reports,
                                    List.copyOf(changes),
                                    List.copyOf(expired)));
            reports++;
            changes.clear();
            expired.clear();
            bytes = 0;
        }
    }
}
