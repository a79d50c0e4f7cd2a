package io.murmur.client;

import io.murmur.model.Key;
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

/**
 * Consumes the changes to a cache. Delivers the latest state of every entry that was written, was deleted or has
 * expired, and misses none when nodes fail.
 *
 * <p>A key's older state is never delivered after a newer one. Rapid changes to a key are coalesced. Delivery is at
 * least once: changes may be repeated after a failure. An eviction alone is not reported.
 *
 * <p>Each poll acknowledges the changes returned before it. The members of a consumer group divide the keys among
 * themselves; when one closes or dies, the others resume from its position. Thread-safe; changes are delivered to one
 * thread at a time.
 *
 * <pre>{@code
 * try (ChangeFeed<String, String> changes = cache.changes("audit")) {
 *     while (isRunning) {
 *         changes.next(Duration.ofSeconds(1)).forEach(this::audit);
 *     }
 * }
 * }</pre>
 */
public final class ChangeFeed<K, V>
        implements Flow.Publisher<EntryChange<K, V>>, Iterable<EntryChange<K, V>>, AutoCloseable {

    /** The initial position. A feed that starts here first delivers a snapshot of all entries. */
    public static final String START = ChangePosition.START.toString();

    private static final Duration PAUSE = Duration.ofMillis(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Maximum number of keys whose last delivered state is remembered, to suppress duplicates. */
    private static final int MAX_REMEMBERED_KEYS = 100_000;

    private final Cache<K, V> cache;
    private final FeedCalls calls;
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

    private volatile boolean isClosed;

    private record DeliveredState(@Nullable EntryVersion version, boolean isPresent) {}

    /** Creates a standalone feed, which consumes all keys. */
    ChangeFeed(Cache<K, V> cache, ChangePosition position) {
        this.cache = cache;
        this.calls = new FeedCalls(cache);
        this.member = null;
        cursors.assign(IntStream.range(0, ConsumerGroupState.SHARES)
                .boxed()
                .collect(Collectors.toMap(share -> share, share -> position)));
    }

    ChangeFeed(Cache<K, V> cache, ConsumerGroupMember member) {
        this.cache = cache;
        this.calls = new FeedCalls(cache);
        this.member = member;
    }

    /**
     * Blocks until changes are available and returns them. Acknowledges all changes returned earlier.
     *
     * @param atMost the maximum time to wait
     * @return an empty list if none of this consumer's keys changed in that time
     * @throws MurmurException if the cluster did not respond in time; no change is lost, and the next call resumes
     */
    public List<EntryChange<K, V>> next(Duration atMost) {
        if (isClosed) {
            throw new IllegalStateException("this change feed is closed");
        }
        return poll(atMost, count -> count > 0);
    }

    /**
     * Polls like {@link #next}, and accumulates changes until {@code isEnough} accepts their number or the time is up.
     */
    synchronized List<EntryChange<K, V>> poll(Duration atMost, IntPredicate isEnough) {
        cache.checkBlockingAllowed();
        long endNanos = System.nanoTime() + atMost.toNanos();
        List<EntryChange<K, V>> changes = new ArrayList<>();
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
    }

    /** Polls briefly for changes. Returns an empty list after a transient failure. */
    List<EntryChange<K, V>> nextIfReachable() {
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

    /**
     * Acknowledges all returned changes and commits the group's position immediately. Otherwise the position is
     * committed once a second.
     */
    public synchronized void acknowledge() {
        cursors.markProcessed();
        save(false);
    }

    /**
     * Signals to the group that this member is still processing changes. After 30 s without a poll or a heartbeat, a
     * member's keys are reassigned to the other members.
     */
    public synchronized void heartbeat() {
        saveIfDue(false);
    }

    /**
     * Returns the position after all returned changes, for use with {@link Cache#changesAfter}.
     *
     * @throws IllegalStateException if this feed belongs to a consumer group, whose position is stored in the cluster
     */
    public synchronized String position() {
        if (member != null) {
            throw new IllegalStateException("position() is unavailable in a consumer group; use acknowledge()");
        }
        return cursors.positions().get(0).toString();
    }

    /** Commits this group member's processed position immediately, which also serves as a {@link #heartbeat}. */
    synchronized void save() {
        save(false);
    }

    /** Marks all returned changes as processed. */
    synchronized void markProcessed() {
        cursors.markProcessed();
    }

    /** Rewinds the feed, so that unacknowledged changes are delivered again. */
    synchronized void rewind() {
        cursors.rewind();
        delivered.clear();
    }

    /** Returns whether the key was assigned to this consumer at its last {@link #heartbeat}. */
    synchronized boolean isAssigned(Key key) {
        return cursors.isAssigned(key);
    }

    /** Returns whether the change's key is assigned to this consumer; true if the change has no decoded key. */
    boolean isAssigned(EntryChange<K, V> change) {
        if (change instanceof EntryChange.Put<K, V> put) {
            return isAssigned(cache.codec().key(put.key()));
        }
        return !(change instanceof EntryChange.Removed<K, V> removed)
                || isAssigned(cache.codec().key(removed.key()));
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
    private boolean step(FeedCursors.Cursor cursor, List<EntryChange<K, V>> changes) {
        if (cursor.hasUnread()) {
            return cursor.readUnread(keys -> collectChanges(keys, Map.of(), changes));
        }
        ChangePosition.Step step = calls.fetchChanges(cursor.position(), cursor.shares());
        cursor.expect(step.entryKeys(), step.next());
        ChangePosition.Restart restart = step.restart();
        if (restart != null) {
            delivered.clear();
            Set<Integer> shares = cursor.shares();
            changes.add(new EntryChange.StartedOver<>(
                    EntryChange.Reason.valueOf(restart.name()),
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
            List<Key> changedKeys, Map<Key, ClientReply.Value> values, List<EntryChange<K, V>> changes) {
        Map<Key, K> keys = new LinkedHashMap<>();
        List<K> unread = new ArrayList<>();
        for (Key key : changedKeys) {
            try {
                K decoded = cache.codec().exactKey(key);
                keys.put(key, decoded);
                if (!values.containsKey(key)) {
                    unread.add(decoded);
                }
            } catch (MurmurException e) {
                changes.add(new EntryChange.Unreadable<>(text(key), e));
            }
        }
        Batch<K, Read<V>> read = read(unread);
        List<Key> remaining = new ArrayList<>();
        keys.forEach((key, decoded) -> {
            ClientReply.Value value = values.get(key);
            MurmurException failure = read.failed().get(decoded);
            Read<V> found = null;
            try {
                found = value == null ? read.done().get(decoded) : cache.codec().read(value, null);
            } catch (MurmurException.BadRequest e) {
                failure = e;
            }
            if (found != null) {
                if (recordIfChanged(key, found)) {
                    changes.add(change(decoded, found));
                }
            } else if (failure instanceof MurmurException.BadRequest) {
                changes.add(new EntryChange.Unreadable<>(text(key), failure));
            } else {
                remaining.add(key);
            }
        });
        return remaining;
    }

    /** Reads keys at QUORUM. Throws on any failure other than an unreadable value or a full reply. */
    private Batch<K, Read<V>> read(List<K> keys) {
        if (keys.isEmpty()) {
            return new Batch<>(Map.of(), Map.of());
        }
        Batch<K, Read<V>> read = FeedCalls.await(cache.peekAll(keys, FeedCalls.QUORUM));
        for (MurmurException failure : read.failed().values()) {
            boolean isReplyFull = failure instanceof MurmurException.Overloaded
                    && !read.done().isEmpty();
            if (!isReplyFull && !(failure instanceof MurmurException.BadRequest)) {
                throw failure;
            }
        }
        return read;
    }

    private static String text(Key key) {
        return new String(key.bytes(), StandardCharsets.UTF_8);
    }

    private boolean recordIfChanged(Key key, Read<V> found) {
        DeliveredState now =
                new DeliveredState(found.version().orElse(null), found.value().isPresent());
        // Reinsert the key, so that the least recently seen key is evicted first.
        DeliveredState before = delivered.remove(key);
        delivered.put(key, now);
        return !now.equals(before);
    }

    private EntryChange<K, V> change(K key, Read<V> found) {
        Optional<EntryVersion> version = found.version();
        return found.value().isPresent() && version.isPresent()
                ? new EntryChange.Put<>(key, found.value().get(), version.get(), found.expiresAt())
                : new EntryChange.Removed<>(key);
    }

    private static void pause(Duration duration, long endNanos) {
        long nanos = Math.min(duration.toNanos(), endNanos - System.nanoTime());
        if (nanos > 0) {
            CompletableFuture.runAsync(
                            () -> {}, CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run))
                    .join();
        }
    }

    /**
     * Delivers changes to a subscriber on a dedicated thread, respecting its demand. Use this instead of {@link #next}.
     * A change counts as processed once {@code onNext} returns. Delivery ends when the subscription is cancelled or the
     * feed is closed. Only one subscriber is active at a time.
     */
    @Override
    public void subscribe(Flow.Subscriber<? super EntryChange<K, V>> subscriber) {
        new FeedSubscription<>(this, deliveryLock, subscriber).start();
    }

    /**
     * Returns an iterator that blocks for each change, even while the cluster is unreachable. Use this instead of
     * {@link #next}. The iteration ends when the feed is closed or the thread is interrupted.
     */
    @Override
    public Iterator<EntryChange<K, V>> iterator() {
        // A previous iterator may have been abandoned in the middle of a batch.
        rewind();
        return Stream.generate(this::nextIfReachable)
                .takeWhile(batch -> !isClosed() && !Thread.currentThread().isInterrupted())
                .flatMap(List::stream)
                .iterator();
    }

    /**
     * Closes this feed and deletes its consumer group. A member that joins later starts with a snapshot of all entries.
     *
     * @throws IllegalStateException if the group has other members
     */
    public void forgetGroup() {
        close();
        if (member != null) {
            member.forgetGroup();
        }
    }

    /** Returns whether this feed or its client has been closed. */
    boolean isClosed() {
        return isClosed || cache.isClosed();
    }

    /**
     * Closes this feed and releases its keys to the other group members. The last returned changes are delivered again
     * unless {@link #acknowledge} was called.
     */
    @Override
    public void close() {
        isClosed = true;
        synchronized (this) {
            if (member != null && !cache.isClosed()) {
                member.leave(cursors.processed());
            }
        }
    }
}
