package io.murmur.cache.feed;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.AsOf;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.cluster.message.TrackingMessage.Held;
import io.murmur.cluster.message.TrackingMessage.SlotRange;
import io.murmur.cluster.wire.PackedChanges;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ReservedKey;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.paxos.GroupLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reporter of changes to a shard's replica, for nodes whose clients keep values ({@link ChangeTracker}). Every cell that the storage takes is reported, be it written,
 * handed over as a hint, repaired or copied: so a change is heard of whatever has become of the node that coordinated it. For followers it also says what is held now, which saves them a read ({@link ReportedReads}). On the shard's thread.
 */
public final class ChangeReporter implements CellObserver {

    /** Who has not asked for so long is told no more. */
    static final Duration LEASE = Duration.ofSeconds(5);

    /** They keep nothing that could be old; a message for each change would cost as much as the change. */
    private static final Duration PATIENCE_OF_FOLLOWERS = Duration.ofMillis(50);

    /** Of changes and keys in one message, about: so most are short messages. */
    private static final int MOST_BYTES = 56 << 10;

    /** A longer value is left for the follower to read. */
    private static final int MAX_VALUE_BYTES = 4 << 10;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;
    private final List<Listener> listeners = new ArrayList<>();

    /**
     * Tracker of a node, which may have several.
     *
     * @param id of what it tracks
     */
    private record Asker(NodeId node, long id) {}

    public ChangeReporter(QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum) {
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
    }

    /** Has a node be told of changes from now on, and returns whether it had not asked for that lately. */
    public boolean receive(NodeId from, TrackingMessage.Track track) {
        Asker asker = new Asker(from, track.id());
        Listener listener = listeners.stream()
                .filter(one -> one.asker.equals(asker))
                .findAny()
                .orElse(null);
        boolean isNew = listener == null || listener.hasLapsed();
        if (listener == null) {
            listeners.removeIf(Listener::hasLapsed);
            listener = new Listener(asker, track);
            listeners.add(listener);
        }
        listener.heardNanos = environment.clock().monotonicNanos();
        listener.question = Math.max(listener.question, track.question());
        listener.report();
        return isNew;
    }

    /** Returns whether some node is to be told when values of a cache expire. */
    public boolean reportsExpiriesOf(String cache) {
        return listeners.stream()
                .anyMatch(listener ->
                        listener.isForFollowers && !listener.hasLapsed() && listener.caches.contains(cache));
    }

    /** Reports that a key's value has expired. */
    public void expired(Key key) {
        for (Listener listener : listeners) {
            if (listener.isForFollowers && listener.caches.contains(key.cache())) {
                listener.noteExpired(key);
            }
        }
    }

    @Override
    public void changed(Key key, @Nullable Cell former, Cell now) {
        if (listeners.isEmpty()) {
            return;
        }
        if (former == null || now.version().isAfter(former.version())) {
            overwritten(key, now, true);
        } else {
            changed(key.slot(), key.slot());
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        // What is evicted was not changed, and what the cluster keeps for itself is nobody's.
        if (listeners.isEmpty() || ClearMark.isEviction(key, written.version()) || ReservedKey.is(key)) {
            return;
        }
        String cache = ClearMark.cacheOf(key.cache());
        for (Listener listener : listeners) {
            if (!listener.caches.contains(cache)) {
                continue;
            }
            if (Cell.isGhost(written)) {
                listener.doubt(key.slot(), key.slot());
            } else {
                Held held = listener.isForFollowers && isRead ? held(key, written, listener.asker.node()) : null;
                listener.note(new Change(key, written.version(), held));
            }
        }
    }

    /** Returns null where a read has more to do than to compare cells, as when an atomic operation has to do with this one. */
    private @Nullable Held held(Key key, Cell cell, NodeId asker) {
        if (ClearMark.isKey(key)
                || cell.weightBytes() > MAX_VALUE_BYTES
                || GroupLock.of(cell) != null
                || quorum.isUnsettled(key, cell)) {
            return null;
        }
        return new Held(Digest.of(cell).checksum(), sendsCell(key, asker) ? cell : null);
    }

    /** One owner does: who asks, or else the first one. */
    private boolean sendsCell(Key key, NodeId asker) {
        NodeId self = environment.self();
        if (asker.equals(self)) {
            return true;
        }
        Ring ring = environment.ring().current();
        int partition = ring.partitionOf(key.slot());
        if (!ring.owners(partition).get(0).equals(self)) {
            return false;
        }
        CacheSettings cache = settings.caches().get(key.cache());
        return cache != null && !ring.isOwner(asker, partition, cache.replicas());
    }

    /** That is no change: the other owners hold what this one has lost, what was purged had been absent before, and a clear has its mark. */
    @Override
    public void changed(int firstSlot, int lastSlot) {
        listeners.forEach(listener -> listener.doubt(firstSlot, lastSlot));
    }

    /** Node that is told of changes. */
    private final class Listener {
        private final Asker asker;
        private final Set<String> caches;
        private final boolean isForFollowers;
        private final long stream = environment.random().nextLong();
        private final List<Key> expired = new ArrayList<>();
        private final List<SlotRange> doubted = new ArrayList<>();
        private long question;
        private PackedChanges changes = new PackedChanges();
        private long expiredBytes;
        private long reports;
        private long heardNanos;
        private boolean isDue;

        Listener(Asker asker, TrackingMessage.Track track) {
            this.asker = asker;
            this.caches = Set.copyOf(track.caches());
            this.isForFollowers = track.isForFollowers();
        }

        boolean hasLapsed() {
            return environment.clock().monotonicNanos() - heardNanos > LEASE.toNanos();
        }

        /** Whatever changes in one turn of the thread is reported together; for followers, whatever changes within a moment. */
        void note(Change change) {
            changes.add(change);
            reportSoon(changes.size());
        }

        void noteExpired(Key key) {
            expired.add(key);
            expiredBytes += key.bytes().length;
            reportSoon(expired.size());
        }

        /** Takes back what was said to be held in some slots. That can wait for the next report. */
        void doubt(int firstSlot, int lastSlot) {
            if (doubted.size() == TrackingMessage.MAX_CHANGES) {
                doubted.set(0, new SlotRange(0, Slots.COUNT - 1));
            } else if (isForFollowers) {
                doubted.add(new SlotRange(firstSlot, lastSlot));
            }
        }

        private void reportSoon(int size) {
            if (size == TrackingMessage.MAX_CHANGES || changes.bytes() + expiredBytes > MOST_BYTES) {
                report();
            } else if (!isDue) {
                isDue = true;
                environment.timers().after(isForFollowers ? PATIENCE_OF_FOLLOWERS : Duration.ZERO, this::reportDue);
            }
        }

        private void reportDue() {
            isDue = false;
            if (hasLapsed()) {
                listeners.remove(this);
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
                                    settings.shard(),
                                    settings.shards(),
                                    reports,
                                    changes,
                                    List.copyOf(expired),
                                    new AsOf(
                                            question,
                                            environment.ring().current().epoch(),
                                            List.copyOf(doubted))));
            reports++;
            changes = new PackedChanges();
            expired.clear();
            doubted.clear();
            expiredBytes = 0;
        }
    }
}
