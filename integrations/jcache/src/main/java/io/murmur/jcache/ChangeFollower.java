package io.murmur.jcache;

import io.murmur.client.Cache;
import io.murmur.client.CallOptions;
import io.murmur.client.ChangeFeed;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.EntryChange;
import io.murmur.client.Read;
import io.murmur.jcache.KnownEntries.Difference;
import io.murmur.jcache.KnownEntries.Stored;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follower of a cache's {@link ChangeFeed}, which finds what other processes have changed and what has expired, by comparing with {@link KnownEntries}. */
final class ChangeFollower {

    private static final Logger LOG = LoggerFactory.getLogger(ChangeFollower.class);

    private static final CallOptions QUORUM = CallOptions.at(ConsistencyLevel.QUORUM);
    private static final Duration TURN = Duration.ofMillis(100);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);
    private static final Duration MAX_SILENCE_AT_START = Duration.ofSeconds(30);

    /** Evicted keys are looked for when twice as many keys are known as after the last look, and so many more. */
    private static final int SPARE_KEYS = 1000;

    private final String name;
    private final Cache<Key, byte[]> cache;
    private final KnownEntries known;
    private final ChangeFeed<Key, byte[]> feed;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Changes of this turn that are yet to be compared. They stay here when the cluster does not answer. */
    private final Queue<EntryChange<Key, byte[]>> waiting = new ArrayDeque<>();

    private long maxKeys;

    /** @param cache in which leases are seen */
    ChangeFollower(String name, Cache<Key, byte[]> cache, KnownEntries known) {
        this.name = name;
        this.cache = cache;
        this.known = known;
        this.feed = cache.changesAfter(ChangeFeed.START);
    }

    /** Reads all entries that there are. From then on tells each difference on a thread of its own, until it is closed. */
    void start(BiConsumer<Key, Difference> listeners) {
        long lastNanos = System.nanoTime();
        while (ChangePosition.parse(feed.position()).heardUntilMillis() == 0) {
            String before = feed.position();
            takeTurn(Duration.ofMillis(1), (key, difference) -> {});
            if (!feed.position().equals(before)) {
                lastNanos = System.nanoTime();
            } else if (System.nanoTime() - lastNanos > MAX_SILENCE_AT_START.toNanos()) {
                throw new CacheException("the cluster does not tell the changes to the cache '" + name + "'");
            }
        }
        allowTwiceTheKeys();
        Thread thread = new Thread(() -> follow(listeners), "murmur-jcache-follower-" + name);
        thread.setDaemon(true);
        thread.start();
    }

    private void follow(BiConsumer<Key, Difference> listeners) {
        boolean isFailing = false;
        try {
            while (!closed.await(isFailing ? PAUSE_AFTER_FAILURE.toMillis() : 0, TimeUnit.MILLISECONDS)) {
                try {
                    takeTurn(TURN, listeners);
                    if (known.keys().size() > maxKeys) {
                        forgetMissing(listeners);
                    }
                    isFailing = false;
                } catch (RuntimeException e) {
                    if (!isFailing && !isClosed()) {
                        LOG.warn("listeners of the cache '{}' hear of other processes later: {}", name, e.toString());
                    }
                    isFailing = true;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void takeTurn(Duration atMost, BiConsumer<Key, Difference> listeners) {
        if (waiting.isEmpty()) {
            known.beginTurn();
            waiting.addAll(feed.next(atMost));
        }
        while (!waiting.isEmpty() && !isClosed()) {
            EntryChange<Key, byte[]> change = waiting.element();
            if (change instanceof EntryChange.Put<Key, byte[]> put) {
                compare(put.key(), new Stored(put.value(), put.expiresAt()), listeners);
            } else if (change instanceof EntryChange.Removed<Key, byte[]> removed) {
                compare(removed.key(), null, listeners);
            } else if (change instanceof EntryChange.StartedOver) {
                // JCache tells no listener of a clear.
                forgetMissing((key, difference) -> {
                    if (difference.value() != null) {
                        listeners.accept(key, difference);
                    }
                });
            }
            waiting.remove();
        }
    }

    /** Forgets the keys that the cache holds no more. The feed does not name those that were cleared or evicted. */
    private void forgetMissing(BiConsumer<Key, Difference> listeners) {
        Set<Key> missing = new HashSet<>(known.keys());
        if (!missing.isEmpty()) {
            cache.blocking().keys(QUORUM).forEach(missing::remove);
            missing.forEach(key -> compare(key, null, listeners));
        }
        allowTwiceTheKeys();
    }

    private void allowTwiceTheKeys() {
        maxKeys = 2L * known.keys().size() + SPARE_KEYS;
    }

    private void compare(Key key, @Nullable Stored found, BiConsumer<Key, Difference> listeners) {
        Difference difference = known.compare(key, found, () -> read(key));
        if (difference != null) {
            listeners.accept(key, difference);
        }
    }

    private @Nullable Stored read(Key key) {
        Read<byte[]> read = cache.blocking().read(key, QUORUM);
        return read.value().map(bytes -> new Stored(bytes, read.expiresAt())).orElse(null);
    }

    private boolean isClosed() {
        return closed.getCount() == 0;
    }

    /** Ends the following. Does not wait for a listener at work. */
    void close() {
        closed.countDown();
        feed.close();
    }
}
