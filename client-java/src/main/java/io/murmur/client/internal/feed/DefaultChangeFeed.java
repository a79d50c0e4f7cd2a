package io.murmur.client.internal.feed;

import static io.murmur.model.Checks.checkState;

import io.murmur.client.BatchResult;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.CollectionType;
import io.murmur.client.EntryVersion;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.client.OverloadedException;
import io.murmur.client.ReadResult;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.result.DefaultBatchResult;
import io.murmur.model.DataType;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.ConsumerGroupState;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link ChangeFeed}. */
public final class DefaultChangeFeed<K, V> implements ChangeFeed<K, V> {

    private static final Duration PAUSE = Duration.ofMillis(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Maximum number of keys whose last delivered state is remembered, to suppress duplicates. */
    private static final int MAX_REMEMBERED_KEYS = 100_000;

    private final InternalCache<K, V> cache;
    private final InternalCache<Key, TypedValue> stored;
    private final FeedRequests calls;
    private final @Nullable ConsumerGroupMember member;
    private final FeedCursors cursors = new FeedCursors();
    private final Map<Key, DeliveredState> delivered = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Key, DeliveredState> eldest) {
            return size() > MAX_REMEMBERED_KEYS;
        }
    };

    /** Held by the active subscriber. Other subscribers wait until its subscription ends. */
    private final Lock deliveryLock = new ReentrantLock();

    /** Guards the feed's state. Not a monitor, because a poll blocks and would pin a virtual thread. */
    private final Lock stateLock = new ReentrantLock();

    private volatile boolean isClosed;

    private record DeliveredState(@Nullable EntryVersion version, boolean isPresent) {}

    /** Creates a standalone feed, which consumes all keys. */
    public DefaultChangeFeed(InternalCache<K, V> cache, ChangePosition position) {
        this.cache = cache;
        this.stored = cache.stored(RawCodec.ALL);
        this.calls = new FeedRequests(cache);
        this.member = null;
        cursors.assign(IntStream.range(0, ConsumerGroupState.SHARES)
                .boxed()
                .collect(Collectors.toMap(share -> share, share -> position)));
    }

    public DefaultChangeFeed(InternalCache<K, V> cache, String group) {
        this.cache = cache;
        this.stored = cache.stored(RawCodec.ALL);
        this.calls = new FeedRequests(cache);
        this.member = new ConsumerGroupMember(cache, group);
    }

    @Override
    public List<ChangeEvent<K, V>> poll(Duration timeout) {
        Objects.requireNonNull(timeout, "timeout");
        checkState(!isClosed, "this change feed is closed");
        return poll(timeout, count -> count > 0);
    }

    /**
     * Polls like {@link #poll}, and accumulates changes until {@code isEnough} accepts their number or the time is up.
     */
    public List<ChangeEvent<K, V>> poll(Duration timeout, IntPredicate isEnough) {
        stateLock.lock();
        try {
            cache.checkBlockingAllowed();
            long endNanos = System.nanoTime() + timeout.toNanos();
            List<ChangeEvent<K, V>> changes = new ArrayList<>();
            boolean isDone = isClosed;
            while (!isDone) {
                if (changes.isEmpty()) {
                    cursors.markProcessed();
                }
                try {
                    saveIfDue(changes.isEmpty());
                    FeedCursors.Cursor cursor = cursors.next();
                    if (cursor == null || !step(cursor, changes)) {
                        pause(PAUSE, endNanos);
                    }
                } catch (MurmurException e) {
                    if (changes.isEmpty()) {
                        throw e;
                    }
                    break;
                }
                isDone = isClosed || isEnough.test(changes.size()) || System.nanoTime() - endNanos >= 0;
            }
            return changes;
        } finally {
            stateLock.unlock();
        }
    }

    /** Polls briefly for changes. Returns an empty list after a transient failure. */
    List<ChangeEvent<K, V>> nextIfReachable() {
        try {
            return poll(POLL_INTERVAL, count -> count > 0);
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            pause(POLL_INTERVAL, System.nanoTime() + POLL_INTERVAL.toNanos());
            return List.of();
        }
    }

    @Override
    public void commit() {
        runLocked(() -> {
            cursors.markProcessed();
            save(false);
        });
    }

    @Override
    public void heartbeat() {
        runLocked(() -> saveIfDue(false));
    }

    @Override
    public String position() {
        stateLock.lock();
        try {
            checkState(member == null, "position() is unavailable in a consumer group; use commit()");
            return cursors.positions().get(0).toString();
        } finally {
            stateLock.unlock();
        }
    }

    /** Commits this group member's processed position immediately, which also serves as a {@link #heartbeat}. */
    public void save() {
        runLocked(() -> save(false));
    }

    /** Marks all returned changes as processed. */
    public void markProcessed() {
        runLocked(cursors::markProcessed);
    }

    /** Rewinds the feed, so that unacknowledged changes are delivered again. */
    public void rewind() {
        runLocked(() -> {
            cursors.rewind();
            delivered.clear();
        });
    }

    /** Returns whether the key was assigned to this consumer at its last {@link #heartbeat}. */
    public boolean isAssigned(Key key) {
        stateLock.lock();
        try {
            return cursors.isAssigned(key);
        } finally {
            stateLock.unlock();
        }
    }

    /** Returns whether the change's key is assigned to this consumer; true if the change has no decoded key. */
    public boolean isAssigned(ChangeEvent<K, V> change) {
        if (change instanceof ChangeEvent.Put<K, V> put) {
            return isAssigned(cache.codec().key(put.key()));
        }
        if (change instanceof ChangeEvent.CollectionChange<K, V> collection) {
            return isAssigned(cache.codec().key(collection.key()));
        }
        return !(change instanceof ChangeEvent.Delete<K, V> removed)
                || isAssigned(cache.codec().key(removed.key()));
    }

    private void runLocked(Runnable action) {
        stateLock.lock();
        try {
            action.run();
        } finally {
            stateLock.unlock();
        }
    }

    private void saveIfDue(boolean mayRebalance) {
        if (member != null && member.isDue(mayRebalance)) {
            save(mayRebalance);
        }
    }

    private void save(boolean mayRebalance) {
        if (member != null && !isClosed && cursors.assign(member.save(cursors.processed(), mayRebalance))) {
            delivered.clear();
        }
    }

    /** Adds a cursor's next changes to the list, and returns whether more may be available immediately. */
    private boolean step(FeedCursors.Cursor cursor, List<ChangeEvent<K, V>> changes) {
        if (cursor.hasUnread()) {
            return cursor.readUnread(keys -> collectChanges(keys, Map.of(), changes));
        }
        ChangePosition.PollResult step = calls.fetchChanges(cursor.position(), cursor.shares());
        cursor.expect(step.entryKeys(), step.next());
        ChangePosition.Restart restart = step.restart();
        if (restart != null) {
            delivered.clear();
            Set<Integer> shares = cursor.shares();
            changes.add(new ChangeEvents.SnapshotStart<>(
                    ChangeEvent.Reason.valueOf(restart.name()),
                    key -> shares.contains(
                            ConsumerGroupState.shareOf(cache.codec().key(key)))));
        }
        return cursor.readUnread(keys -> collectChanges(keys, step.values(), changes));
    }

    /**
     * Adds the keys' changes to the list, reading any value that is not in {@code values}. Returns the keys whose
     * values did not fit into the replies.
     */
    private List<Key> collectChanges(
            List<Key> changedKeys, Map<Key, ClientReply.Value> values, List<ChangeEvent<K, V>> changes) {
        Map<Key, K> keys = new LinkedHashMap<>();
        List<Key> unread = new ArrayList<>();
        for (Key key : changedKeys) {
            try {
                K decoded = cache.codec().exactKey(key);
                keys.put(key, decoded);
                if (!values.containsKey(key)) {
                    unread.add(key);
                }
            } catch (MurmurException e) {
                changes.add(new ChangeEvents.Unreadable<>(text(key), e));
            }
        }
        BatchResult<Key, ReadResult<TypedValue>> read = read(unread);
        List<Key> remaining = new ArrayList<>();
        keys.forEach((key, decoded) -> {
            ClientReply.Value value = values.get(key);
            MurmurException failure = read.failed().get(key);
            ReadResult<TypedValue> found =
                    value == null ? read.succeeded().get(key) : stored.codec().read(key, value, null);
            if (found != null) {
                if (recordIfChanged(key, found)) {
                    changes.add(change(key, decoded, found));
                }
            } else if (failure instanceof InvalidRequestException) {
                changes.add(new ChangeEvents.Unreadable<>(text(key), failure));
            } else {
                remaining.add(key);
            }
        });
        return remaining;
    }

    /** Reads keys at QUORUM. Throws on any failure other than a rejected key or a full reply. */
    private BatchResult<Key, ReadResult<TypedValue>> read(List<Key> keys) {
        if (keys.isEmpty()) {
            return new DefaultBatchResult<>(Map.of(), Map.of());
        }
        BatchResult<Key, ReadResult<TypedValue>> read = Futures.await(stored.peekAll(keys, FeedRequests.QUORUM));
        for (MurmurException failure : read.failed().values()) {
            boolean isReplyFull =
                    failure instanceof OverloadedException && !read.succeeded().isEmpty();
            if (!isReplyFull && !(failure instanceof InvalidRequestException)) {
                throw failure;
            }
        }
        return read;
    }

    private static String text(Key key) {
        return new String(key.bytes(), StandardCharsets.UTF_8);
    }

    private boolean recordIfChanged(Key key, ReadResult<?> found) {
        DeliveredState now =
                new DeliveredState(found.version().orElse(null), found.value().isPresent());
        // Reinsert the key, so that the least recently seen key is evicted first.
        DeliveredState before = delivered.remove(key);
        delivered.put(key, now);
        return !now.equals(before);
    }

    private ChangeEvent<K, V> change(Key key, K decodedKey, ReadResult<TypedValue> found) {
        TypedValue value = found.value().orElse(null);
        EntryVersion version = found.version().orElse(null);
        if (value == null || version == null) {
            return new ChangeEvents.Delete<>(decodedKey);
        }
        if (cache.codec().needsView(value)) {
            return new ChangeEvents.CollectionChange<>(
                    decodedKey, CollectionType.valueOf(DataType.of(value).name()), version);
        }
        try {
            Optional<V> decoded = cache.codec().visibleValue(decodedKey, value);
            return decoded.isPresent()
                    ? new ChangeEvents.Put<>(decodedKey, decoded.get(), version, found.expiresAt(), found.tags())
                    : new ChangeEvents.Delete<>(decodedKey);
        } catch (InvalidRequestException e) {
            return new ChangeEvents.Unreadable<>(text(key), e);
        }
    }

    private static void pause(Duration duration, long endNanos) {
        long nanos = Math.min(duration.toNanos(), endNanos - System.nanoTime());
        if (nanos > 0) {
            CompletableFuture.runAsync(
                            () -> {}, CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run))
                    .join();
        }
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ChangeEvent<K, V>> subscriber) {
        Objects.requireNonNull(subscriber, "subscriber");
        new FeedSubscription<>(this, deliveryLock, subscriber).start();
    }

    @Override
    public Iterator<ChangeEvent<K, V>> iterator() {
        // A previous iterator may have been abandoned in the middle of a batch.
        rewind();
        return Stream.generate(this::nextIfReachable)
                .takeWhile(batch -> !isClosed() && !Thread.currentThread().isInterrupted())
                .flatMap(List::stream)
                .iterator();
    }

    @Override
    public void deleteGroup() {
        close();
        if (member != null) {
            member.deleteGroup();
        }
    }

    /** Returns whether this feed or its client has been closed. */
    public boolean isClosed() {
        return isClosed || cache.isClosed();
    }

    @Override
    public void close() {
        isClosed = true;
        runLocked(() -> {
            if (member != null && !cache.isClosed()) {
                member.leave(cursors.processed());
            }
        });
    }
}
