package io.murmur.engine.feed;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TagRecord;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.AsOf;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.Purpose;
import io.murmur.peer.TrackingMessage.SlotRange;
import io.murmur.peer.TrackingMessage.StoredCell;
import io.murmur.peer.wire.PackedChanges;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports changes in one shard's storage to subscribed nodes. Every change is reported, whether it came from a write, a
 * hint, a repair or bootstrapping, so it is noticed even if its coordinator fails. Reports for change feeds also
 * describe the stored cell, which saves a read ({@link ReportedReads}).
 *
 * <p>A {@linkplain Cell#isRewrite rewrite} is reported only if it may contain a change that this replica has missed. A
 * transaction may commit as soon as this replica has voted for it. The vote is therefore reported to near caches, which
 * must prove that nothing has changed.
 *
 * <p>Confined to the shard's thread.
 */
public final class ChangeReporter implements CellObserver {

    /** A subscription expires unless it is renewed within this time. */
    static final Duration LEASE = Duration.ofSeconds(5);

    /**
     * Batching delay for change feeds. Consumers cache nothing that could go stale, and one message per change would
     * cost as much as the write.
     */
    private static final Duration FEED_BATCH_DELAY = Duration.ofMillis(50);

    /** The age at which a vote without a stored cell is reported to a {@link HistoryJournal}. */
    private static final Duration SLOW_VOTE_AGE = Duration.ofSeconds(1);

    /** Approximate maximum size of a report, chosen so that most reports count as small messages. */
    private static final int MAX_REPORT_BYTES = 56 << 10;

    /** Larger values are omitted from reports, and the consumer reads them separately. */
    private static final int MAX_VALUE_BYTES = 4 << 10;

    private static final int MAX_HISTORY_VALUE_BYTES = 1 << 20;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;
    private final List<Subscription> subscriptions = new ArrayList<>();
    private final Map<Key, Timers.Timer> voteTimers = new HashMap<>();

    /**
     * Identifies the {@link ReportSubscription} of a node.
     *
     * @param id the subscription id
     */
    private record Subscriber(NodeId node, long id) {}

    public ChangeReporter(QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum) {
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
        quorum.voting().setListener(this::onVote);
    }

    /**
     * Starts or renews a subscription, and sends a report. Returns whether the subscription is new or had expired.
     *
     * @param silences for each node that the subscriber assumes to be down, an id that changes whenever this node
     *     receives a message from that node
     */
    public boolean receive(NodeId from, TrackingMessage.Track request, List<Long> silences) {
        Subscriber subscriber = new Subscriber(from, request.id());
        Subscription subscription = subscriptions.stream()
                .filter(candidate -> candidate.subscriber.equals(subscriber))
                .findAny()
                .orElse(null);
        boolean isNew = subscription == null || subscription.hasExpired();
        if (subscription == null) {
            subscriptions.removeIf(Subscription::hasExpired);
            subscription = new Subscription(subscriber, request);
            subscriptions.add(subscription);
        }
        subscription.renewedNanos = environment.clock().monotonicNanos();
        subscription.pollNumber = Math.max(subscription.pollNumber, request.sequence());
        if (!silences.equals(subscription.silences)) {
            // A node that the subscriber assumes to be down may have served reads without reporting. Skip a report
            // number, so that the subscriber treats its cached values as stale.
            subscription.silences = silences;
            subscription.reports++;
        }
        subscription.report();
        return isNew;
    }

    /** Returns whether any node subscribes to the expiries of a cache. */
    public boolean reportsExpiriesOf(String cache) {
        return subscriptions.stream()
                .anyMatch(subscription -> subscription.isForChangeFeed
                        && !subscription.hasExpired()
                        && subscription.caches.contains(cache));
    }

    /** Reports that a key's value has expired. */
    public void expired(Key key) {
        for (Subscription subscription : subscriptions) {
            if (subscription.isForChangeFeed && subscription.caches.contains(key.cache())) {
                subscription.addExpired(key);
            }
        }
    }

    @Override
    public void changed(Key key, @Nullable CellView previous, Cell now) {
        if (subscriptions.isEmpty()) {
            return;
        }
        if (previous != null && !now.version().isAfter(previous.version())) {
            changed(key.slot(), key.slot());
        } else if (!now.isRewrite() || differs(previous == null ? null : previous.toCell(), now)) {
            report(key, now, true, subscription -> true);
        } else {
            changed(key.slot(), key.slot());
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        if (!subscriptions.isEmpty()) {
            report(key, written, isRead, subscription -> true);
        }
    }

    /** Returns whether a rewrite changes the value that a read of this replica returns. */
    private static boolean differs(@Nullable Cell previous, Cell rewrite) {
        return (previous != null && hasValue(previous))
                ? (!hasValue(rewrite) || !previous.lastChange().equals(rewrite.lastChange()))
                : hasValue(rewrite);
    }

    /** Returns whether a cell has a value, which may be expired. */
    private static boolean hasValue(Cell cell) {
        return cell instanceof Cell.Live && !Cell.isEvictionTombstone(cell);
    }

    private void onVote(Key key, Version version) {
        if (subscriptions.isEmpty()) {
            return;
        }
        if (subscriptions.stream().anyMatch(subscription -> subscription.isForHistory && !subscription.hasExpired())) {
            // Other keys of the transaction may be stored already. The report makes an archiver wait for this one.
            Cell unknown = new Cell.Tombstone(version.predecessor());
            Timers.cancel(voteTimers.put(key, environment.timers().after(SLOW_VOTE_AGE, () -> {
                voteTimers.remove(key);
                report(key, unknown, false, subscription -> subscription.isForHistory);
            })));
        }
        changed(key.slot(), key.slot());
        // A lower version, so that the commit is reported too.
        report(key, new Cell.Tombstone(version.predecessor()), false, subscription -> subscription.isForNearCache);
    }

    private void report(Key key, Cell written, boolean isRead, Predicate<Subscription> isRecipient) {
        if (isRead && !voteTimers.isEmpty()) {
            Timers.cancel(voteTimers.remove(key));
        }
        boolean isEviction = RangeTombstone.isEviction(key, written.version());
        String cache = RangeTombstone.cacheOf(key.cache());
        for (Subscription subscription : subscriptions) {
            // Every client-side cache depends on tag records.
            boolean isVisible = key.isEntry()
                    ? !isEviction || subscription.isForNearCache
                    : (!subscription.isForChangeFeed || subscription.isForHistory) && TagRecord.isKey(key);
            if (!subscription.caches.contains(cache) || !isVisible || !isRecipient.test(subscription)) {
                continue;
            }
            if (Cell.isEvictionTombstone(written) && !subscription.isForNearCache) {
                subscription.invalidate(key.slot(), key.slot());
            } else if (subscription.isForHistory) {
                StoredCell storedCell = isRead ? historyCell(key, written, subscription.subscriber.node()) : null;
                subscription.add(new Change(key, written.version(), storedCell));
            } else {
                StoredCell storedCell = subscription.isForChangeFeed && isRead
                        ? storedCell(key, written, subscription.subscriber.node())
                        : null;
                subscription.add(new Change(key, written.version(), storedCell));
            }
        }
    }

    /**
     * Describes the stored cell for a report. Returns null if it needs a regular read, for example because it is large
     * or involved in an atomic operation.
     */
    private @Nullable StoredCell storedCell(Key key, Cell cell, NodeId subscriber) {
        if (RangeTombstone.isKey(key)
                || cell.weightBytes() > MAX_VALUE_BYTES
                || TagEnvelope.isEnvelope(cell)
                || quorum.isUnsettled(key, cell)) {
            return null;
        }
        return new StoredCell(Digest.of(cell).checksum(), sendsCell(key, subscriber) ? cell : null);
    }

    /**
     * Describes a cell for a {@link HistoryJournal}, or returns null if it is too large. A later read may
     * miss this version, so every replica sends the cell, unless the subscriber is a replica itself.
     */
    private @Nullable StoredCell historyCell(Key key, Cell cell, NodeId subscriber) {
        if (cell.weightBytes() > MAX_HISTORY_VALUE_BYTES) {
            return null;
        }
        boolean sends = subscriber.equals(environment.self()) || isOutside(subscriber, key);
        return new StoredCell(Digest.of(cell).checksum(), sends ? cell : null);
    }

    /**
     * Returns whether this replica sends the full cell. Only one does: the subscriber if it is a replica, otherwise the
     * first replica.
     */
    private boolean sendsCell(Key key, NodeId subscriber) {
        NodeId self = environment.self();
        if (subscriber.equals(self)) {
            return true;
        }
        Ring ring = environment.ring().current();
        return ring.owners(ring.partitionOf(key.slot())).get(0).equals(self) && isOutside(subscriber, key);
    }

    /** Returns whether a subscriber is known to be no replica of a key. */
    private boolean isOutside(NodeId subscriber, Key key) {
        Ring ring = environment.ring().current();
        int partition = ring.partitionOf(key.slot());
        CacheSettings cache = settings.caches().get(key.cache());
        return cache != null && !ring.isOwner(subscriber, partition, ring.replication(cache));
    }

    /**
     * Marks the cells that were reported for these slots as stale, but reports no change: lost cells exist on other
     * replicas, purged cells were already absent, and a clear is reported through its range tombstone.
     */
    @Override
    public void changed(int firstSlot, int lastSlot) {
        subscriptions.forEach(subscription -> subscription.invalidate(firstSlot, lastSlot));
    }

    /** Buffers and sends the reports for one subscriber. */
    private final class Subscription {
        private final Subscriber subscriber;
        private final Set<String> caches;
        private final boolean isForChangeFeed;
        private final boolean isForNearCache;
        private final boolean isForHistory;
        private final long stream = environment.random().nextLong();
        private final List<Key> expired = new ArrayList<>();
        private final List<SlotRange> invalidated = new ArrayList<>();
        private List<Long> silences = List.of();
        private long pollNumber;
        private PackedChanges changes = new PackedChanges();
        private long expiredBytes;
        private long reports;
        private long renewedNanos;
        private boolean isScheduled;

        Subscription(Subscriber subscriber, TrackingMessage.Track request) {
            this.subscriber = subscriber;
            this.caches = Set.copyOf(request.caches());
            this.isForHistory = request.purpose() == Purpose.HISTORY;
            this.isForChangeFeed = request.purpose() == Purpose.CHANGE_FEED || isForHistory;
            this.isForNearCache = request.purpose() == Purpose.NEAR_CACHE;
        }

        boolean hasExpired() {
            return environment.clock().monotonicNanos() - renewedNanos > LEASE.toNanos();
        }

        /** Queues a change. Changes are batched per event-loop iteration, or for a short delay for change feeds. */
        void add(Change change) {
            changes.add(change);
            reportSoon(changes.size());
        }

        void addExpired(Key key) {
            expired.add(key);
            expiredBytes += key.bytes().length;
            reportSoon(expired.size());
        }

        /** Invalidates, with the next report, the cells reported so far for these slots. */
        void invalidate(int firstSlot, int lastSlot) {
            if (invalidated.size() == TrackingMessage.MAX_CHANGES) {
                invalidated.set(0, new SlotRange(0, Slots.COUNT - 1));
            } else if (isForChangeFeed) {
                invalidated.add(new SlotRange(firstSlot, lastSlot));
            }
        }

        private void reportSoon(int size) {
            if (size == TrackingMessage.MAX_CHANGES || changes.bytes() + expiredBytes > MAX_REPORT_BYTES) {
                report();
            } else if (!isScheduled) {
                isScheduled = true;
                environment.timers().after(isForChangeFeed ? FEED_BATCH_DELAY : Duration.ZERO, this::reportDue);
            }
        }

        private void reportDue() {
            isScheduled = false;
            if (hasExpired()) {
                subscriptions.remove(this);
            } else if (!changes.isEmpty() || !expired.isEmpty()) {
                report();
            }
        }

        void report() {
            environment
                    .network()
                    .send(
                            subscriber.node(),
                            new TrackingMessage.Changes(
                                    subscriber.id(),
                                    stream,
                                    settings.shard(),
                                    settings.shards(),
                                    reports,
                                    changes,
                                    List.copyOf(expired),
                                    new AsOf(
                                            pollNumber,
                                            environment.ring().current().epoch(),
                                            List.copyOf(invalidated))));
            reports++;
            changes = new PackedChanges();
            expired.clear();
            invalidated.clear();
            expiredBytes = 0;
        }
    }
}
