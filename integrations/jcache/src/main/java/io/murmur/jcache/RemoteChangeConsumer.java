package io.murmur.jcache;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.jcache.KnownEntries.Difference;
import io.murmur.jcache.KnownEntries.Stored;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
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

/**
 * Consumes a cache's {@link ChangeFeed}, and compares it with {@link KnownEntries} to detect expiries and changes by
 * other processes.
 */
final class RemoteChangeConsumer {

    private static final Logger LOG = LoggerFactory.getLogger(RemoteChangeConsumer.class);

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);
    private static final Duration MAX_SILENCE_AT_START = Duration.ofSeconds(30);

    /**
     * A scan for evicted keys runs when the number of known keys exceeds twice that after the last scan, plus this
     * margin.
     */
    private static final int SPARE_KEYS = 1000;

    private final String name;
    private final Cache<Key, TypedValue> cache;
    private final KnownEntries known;
    private final ChangeFeed<Key, TypedValue> feed;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Polled changes that have yet to be compared. They stay queued if the cluster does not respond. */
    private final Queue<ChangeEvent<Key, TypedValue>> waiting = new ArrayDeque<>();

    private long maxKeys;

    /**
     * Creates a consumer without starting it.
     *
     * @param cache a raw view of the cache, in which load leases are visible
     */
    RemoteChangeConsumer(String name, Cache<Key, TypedValue> cache, KnownEntries known) {
        this.name = name;
        this.cache = cache;
        this.known = known;
        this.feed = cache.changesAfter(ChangeFeed.START);
    }

    /**
     * Reads a snapshot of the cache, and then starts a thread that reports each later change to {@code listeners} until
     * this consumer is closed.
     */
    void start(BiConsumer<Key, Difference> listeners) {
        long lastNanos = System.nanoTime();
        while (ChangePosition.parse(feed.position()).caughtUpToMillis() == 0) {
            String before = feed.position();
            poll(Duration.ofMillis(1), (key, difference) -> {});
            if (!feed.position().equals(before)) {
                lastNanos = System.nanoTime();
            } else if (System.nanoTime() - lastNanos > MAX_SILENCE_AT_START.toNanos()) {
                throw new CacheException("timed out waiting for the change feed of cache '" + name + "'");
            }
        }
        updateScanThreshold();
        Thread thread = new Thread(() -> consume(listeners), "murmur-jcache-follower-" + name);
        thread.setDaemon(true);
        thread.start();
    }

    private void consume(BiConsumer<Key, Difference> listeners) {
        boolean isFailing = false;
        try {
            while (!closed.await(isFailing ? PAUSE_AFTER_FAILURE.toMillis() : 0, TimeUnit.MILLISECONDS)) {
                try {
                    poll(POLL_TIMEOUT, listeners);
                    if (known.keys().size() > maxKeys) {
                        removeMissingKeys(listeners);
                    }
                    isFailing = false;
                } catch (RuntimeException e) {
                    if (!isFailing && !isClosed()) {
                        LOG.warn(
                                "cannot read the change feed of cache '{}'; remote events are delayed: {}",
                                name,
                                e.toString());
                    }
                    isFailing = true;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void poll(Duration timeout, BiConsumer<Key, Difference> listeners) {
        if (waiting.isEmpty()) {
            known.startPoll();
            waiting.addAll(feed.poll(timeout));
        }
        while (!waiting.isEmpty() && !isClosed()) {
            ChangeEvent<Key, TypedValue> change = waiting.element();
            if (change instanceof ChangeEvent.Put<Key, TypedValue> put) {
                compare(put.key(), new Stored(put.value(), put.expiresAt()), listeners);
            } else if (change instanceof ChangeEvent.Delete<Key, TypedValue> removed) {
                compare(removed.key(), null, listeners);
            } else if (change instanceof ChangeEvent.SnapshotStart) {
                // JCache does not notify listeners of a clear.
                removeMissingKeys((key, difference) -> {
                    if (difference.value() != null) {
                        listeners.accept(key, difference);
                    }
                });
            }
            waiting.remove();
        }
    }

    /** Removes the known keys that are no longer in the cache. The feed does not report cleared or evicted keys. */
    private void removeMissingKeys(BiConsumer<Key, Difference> listeners) {
        Set<Key> missing = new HashSet<>(known.keys());
        if (!missing.isEmpty()) {
            cache.keys(QUORUM).forEach(missing::remove);
            missing.forEach(key -> compare(key, null, listeners));
        }
        updateScanThreshold();
    }

    private void updateScanThreshold() {
        maxKeys = 2L * known.keys().size() + SPARE_KEYS;
    }

    private void compare(Key key, @Nullable Stored found, BiConsumer<Key, Difference> listeners) {
        Difference difference = known.compare(key, found, () -> read(key));
        if (difference != null) {
            listeners.accept(key, difference);
        }
    }

    private @Nullable Stored read(Key key) {
        ReadResult<TypedValue> read = cache.read(key, QUORUM);
        return read.value().map(value -> new Stored(value, read.expiresAt())).orElse(null);
    }

    private boolean isClosed() {
        return closed.getCount() == 0;
    }

    /** Stops consuming changes, without waiting for a running listener. */
    void close() {
        closed.countDown();
        feed.close();
    }
}
