package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.FollowerGroup;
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
 * Follower of all changes to a cache: it is told the last state of each entry that was put, was deleted or has expired, and misses none, whichever nodes die meanwhile.
 *
 * <p>Of one key it is never told an older state after a newer one. An entry that changes often is told less often than it changes. After a failure some changes are told again. What a cache
 * with a budget evicts is not told by itself.
 *
 * <p>Each call that asks for more says that what came before has been dealt with. Members of a group share the keys, and the others go on where one was when it is closed or has died. Safe from any
 * thread; one is told at a time.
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

    /** The position before everything: all entries that there are come first. */
    public static final String START = ChangePosition.START.toString();

    private static final Duration PAUSE = Duration.ofMillis(20);

    private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

    /** So many keys are known not to have changed since they were told. */
    private static final int MOST_KNOWN = 100_000;

    private final Cache<K, V> cache;
    private final FeedCalls calls;
    private final @Nullable GroupMember member;
    private final FeedCursors cursors = new FeedCursors();
    private final Map<Key, Told> told = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Key, Told> eldest) {
            return size() > MOST_KNOWN;
        }
    };

    /** Held by the subscriber that is told: others wait until it has gone. */
    private final Lock telling = new ReentrantLock();

    private volatile boolean isClosed;

    private record Told(@Nullable EntryVersion version, boolean isThere) {}

    /** Follows all keys alone. */
    ChangeFeed(Cache<K, V> cache, ChangePosition position) {
        this.cache = cache;
        this.calls = new FeedCalls(cache);
        this.member = null;
        cursors.adopt(IntStream.range(0, FollowerGroup.SHARES)
                .boxed()
                .collect(Collectors.toMap(share -> share, share -> position)));
    }

    ChangeFeed(Cache<K, V> cache, GroupMember member) {
        this.cache = cache;
        this.calls = new FeedCalls(cache);
        this.member = member;
    }

    /**
     * Returns the next changes, as soon as there are any. What was returned before counts as dealt with.
     *
     * @param atMost how long to wait
     * @return none when none of this follower's keys has changed in that time
     * @throws MurmurException when the cluster did not answer in time; nothing is lost, and the next call goes on
     */
    public List<EntryChange<K, V>> next(Duration atMost) {
        if (isClosed) {
            throw new IllegalStateException("this feed of changes is closed");
        }
        return gather(atMost, count -> count > 0);
    }

    /** As {@link #next}, until there are enough. */
    synchronized List<EntryChange<K, V>> gather(Duration atMost, IntPredicate isEnough) {
        cache.mayBlock();
        long endNanos = System.nanoTime() + atMost.toNanos();
        List<EntryChange<K, V>> changes = new ArrayList<>();
        boolean isOver = isClosed;
        while (!isOver) {
            if (changes.isEmpty()) {
                cursors.settle();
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
            isOver = isClosed || isEnough.test(changes.size()) || System.nanoTime() - endNanos >= 0;
        }
        return changes;
    }

    /** As {@link #next} for a moment; while the cluster cannot be asked there is nothing new. */
    List<EntryChange<K, V>> nextIfReachable() {
        try {
            return gather(LOOK_AGAIN, count -> count > 0);
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            pause(LOOK_AGAIN, System.nanoTime() + LOOK_AGAIN.toNanos());
            return List.of();
        }
    }

    /** Saves for the group that all that was returned has been dealt with, at once; else that is done once a second. */
    public synchronized void acknowledge() {
        cursors.settle();
        save(false);
    }

    /** Tells the group that this member is still dealing with what was returned. A member that says nothing for 30 s loses its keys to the others. */
    public synchronized void heartbeat() {
        saveIfDue(false);
    }

    /**
     * Returns the place behind all that was returned, for {@link Cache#changesAfter}.
     *
     * @throws IllegalStateException for a member of a group, whose place the cluster keeps
     */
    public synchronized String position() {
        if (member != null) {
            throw new IllegalStateException("the cluster keeps the position of a group");
        }
        return cursors.positions().get(0).toString();
    }

    /** As {@link #heartbeat}, however short a time ago the last one was. */
    synchronized void save() {
        save(false);
    }

    /** Takes note that all that was returned has been dealt with. */
    synchronized void settle() {
        cursors.settle();
    }

    /** What was returned last has not been dealt with, and is to be told again. */
    synchronized void giveBack() {
        cursors.rewind();
        told.clear();
    }

    /** Returns whether a key was this follower's at its last {@link #heartbeat}. */
    synchronized boolean holds(Key key) {
        return cursors.holds(key);
    }

    /** As {@link #holds(Key)}; true of a change that has no key. */
    boolean holds(EntryChange<K, V> change) {
        if (change instanceof EntryChange.Put<K, V> put) {
            return holds(cache.codec().key(put.key()));
        }
        return !(change instanceof EntryChange.Removed<K, V> removed)
                || holds(cache.codec().key(removed.key()));
    }

    private void saveIfDue(boolean balances) {
        if (member != null && member.isDue(balances)) {
            save(balances);
        }
    }

    private void save(boolean balances) {
        if (member != null && !isClosed && cursors.adopt(member.save(cursors.settled(), balances))) {
            told.clear();
        }
    }

    /** Adds a cursor's next changes, and returns whether more may follow at once. */
    private boolean step(FeedCursors.Cursor cursor, List<EntryChange<K, V>> changes) {
        if (cursor.hasUnread()) {
            return cursor.readUnread(keys -> tell(keys, Map.of(), changes));
        }
        ChangePosition.Step step = calls.follow(cursor.position(), cursor.shares());
        cursor.expect(step.keysOfEntries(), step.next());
        ChangePosition.Restart restart = step.restart();
        if (restart != null) {
            told.clear();
            Set<Integer> shares = cursor.shares();
            changes.add(new EntryChange.StartedOver<>(
                    EntryChange.Reason.valueOf(restart.name()),
                    key -> shares.contains(FollowerGroup.shareOf(cache.codec().key(key)))));
        }
        return cursor.readUnread(keys -> tell(keys, step.values(), changes));
    }

    /** Tells of keys, of which those are read that have come without a value. Returns those for whose values there was no room in the answers. */
    private List<Key> tell(List<Key> wanted, Map<Key, ClientReply.Value> values, List<EntryChange<K, V>> changes) {
        Map<Key, K> keys = new LinkedHashMap<>();
        List<K> unread = new ArrayList<>();
        for (Key key : wanted) {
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
        List<Key> left = new ArrayList<>();
        keys.forEach((key, decoded) -> {
            ClientReply.Value value = values.get(key);
            MurmurException why = read.failed().get(decoded);
            Read<V> found = null;
            try {
                found = value == null ? read.done().get(decoded) : cache.codec().read(value, null);
            } catch (MurmurException.BadRequest e) {
                why = e;
            }
            if (found != null) {
                if (isNews(key, found)) {
                    changes.add(change(decoded, found));
                }
            } else if (why instanceof MurmurException.BadRequest) {
                changes.add(new EntryChange.Unreadable<>(text(key), why));
            } else {
                left.add(key);
            }
        });
        return left;
    }

    /** Throws unless all that has failed is unreadable, or has found no room beside other values. */
    private Batch<K, Read<V>> read(List<K> keys) {
        if (keys.isEmpty()) {
            return new Batch<>(Map.of(), Map.of());
        }
        Batch<K, Read<V>> read = FeedCalls.await(cache.peekAll(keys, FeedCalls.QUORUM));
        for (MurmurException failure : read.failed().values()) {
            boolean isForWantOfRoom = failure instanceof MurmurException.Overloaded
                    && !read.done().isEmpty();
            if (!isForWantOfRoom && !(failure instanceof MurmurException.BadRequest)) {
                throw failure;
            }
        }
        return read;
    }

    private static String text(Key key) {
        return new String(key.bytes(), StandardCharsets.UTF_8);
    }

    private boolean isNews(Key key, Read<V> found) {
        Told now = new Told(found.version().orElse(null), found.value().isPresent());
        // Of two keys that are put in, the one that was told longer ago is to go first.
        Told before = told.remove(key);
        told.put(key, now);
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
     * Has a subscriber told of each change, on a thread of its own, as many as it asks for; a change counts as dealt with once {@code onNext} has returned. In the place of {@link #next}; ends when the subscription is cancelled or the feed is
     * closed. Of several subscribers one is told at a time.
     */
    @Override
    public void subscribe(Flow.Subscriber<? super EntryChange<K, V>> subscriber) {
        new FeedSubscription<>(this, telling, subscriber).start();
    }

    /** Returns an iterator that waits for each change, also while the cluster is away, and ends when the feed is closed or its thread is interrupted. In the place of {@link #next}. */
    @Override
    public Iterator<EntryChange<K, V>> iterator() {
        // A former one may have been left in the midst of what it was told.
        giveBack();
        return Stream.generate(this::nextIfReachable)
                .takeWhile(some -> !isClosed() && !Thread.currentThread().isInterrupted())
                .flatMap(List::stream)
                .iterator();
    }

    /**
     * Closes this feed, and has the cluster forget its group: a later member begins with all entries.
     *
     * @throws IllegalStateException while the group has other members
     */
    public void forgetGroup() {
        close();
        if (member != null) {
            member.forgetGroup();
        }
    }

    /** Whether it, or its client, has been closed. */
    boolean isClosed() {
        return isClosed || cache.isClosed();
    }

    /** Leaves its keys to the other members of the group. What was returned last counts as dealt with only if {@link #acknowledge} says so. */
    @Override
    public void close() {
        isClosed = true;
        synchronized (this) {
            if (member != null && !cache.isClosed()) {
                member.leave(cursors.settled());
            }
        }
    }
}
