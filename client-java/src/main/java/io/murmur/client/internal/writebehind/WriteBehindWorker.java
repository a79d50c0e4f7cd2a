package io.murmur.client.internal.writebehind;

import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.ChangeEvent;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.WriteBehind;
import io.murmur.client.internal.cache.AdminOperations;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.feed.DefaultChangeFeed;
import io.murmur.client.internal.feed.FeedRequests;
import io.murmur.client.internal.options.DefaultWriteBehindOptions;
import io.murmur.model.Backoff;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.protocol.feed.WriteBehindRetry;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes a cache's change feed and writes the changes to a database, on one thread. A second thread sends heartbeats,
 * so that the worker keeps its keys while the database is slow.
 *
 * <p>A change counts as processed once it is in the database or its key is on the {@link SetAsideList}. A failed batch
 * is bisected, and single entries that fail are set aside. Exponential backoff limits the attempts, and the entries set
 * aside, while the database is down. Correctness does not depend on distinguishing an outage from a bad entry.
 */
final class WriteBehindWorker {

    private static final Logger LOG = LoggerFactory.getLogger(WriteBehind.class);
    private static final String GROUP = ConsumerStateEntry.WRITE_BEHIND_GROUP;
    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofMillis(5), Duration.ofSeconds(10));
    private static final long TICK_MILLIS = 1000;
    /** Time limit per tick for retrying set-aside entries. */
    private static final long RETRY_MILLIS = 500;

    private final InternalCache<Key, TypedValue> cache;
    private final Database database;
    private final SetAsideList setAside;
    private final DefaultWriteBehindOptions options;
    private final FeedRequests calls;
    private final DefaultChangeFeed<Key, TypedValue> feed;
    private final WriteBehindCleanup written;
    private final Thread thread =
            Thread.ofPlatform().name("murmur-write-behind").daemon().unstarted(this::run);
    private final CountDownLatch stopped = new CountDownLatch(1);

    private volatile @Nullable MurmurException rejection;
    /** Whether the worker is polling. The feed is then locked, and sends its own heartbeats. */
    private volatile boolean isPolling;

    private int pausesInARow;
    private long retriedMillis;

    /** Decodes rows and passes them to the application's writer. */
    interface Database {
        void write(List<UnwrittenRow> rows) throws Exception;
    }

    WriteBehindWorker(
            InternalCache<Key, TypedValue> cache,
            Database database,
            SetAsideList setAside,
            DefaultWriteBehindOptions options) {
        this.cache = cache;
        this.database = database;
        this.setAside = setAside;
        this.options = options;
        this.calls = new FeedRequests(cache);
        this.feed = new DefaultChangeFeed<>(cache, GROUP);
        this.written = new WriteBehindCleanup(cache, options.ttlAfterWrite());
        this.retriedMillis = nowMillis();
    }

    void start() {
        checkCacheSettings();
        // From now on, nodes reject a clear.
        calls.registerGroup(GROUP);
        thread.start();
        Thread.ofPlatform().name("murmur-write-behind-heartbeat").daemon().start(this::sendHeartbeats);
    }

    private void checkCacheSettings() {
        calls.checkNoEviction();
        Optional<CacheDescription> settings = new AdminOperations(cache.requests())
                .list().stream()
                        .filter(found -> found.name().equals(cache.name()))
                        .findFirst();
        // If deletions are propagated, the row would expire too.
        if (settings.flatMap(CacheDescription::ttl).isPresent() && !options.propagatesDeletes()) {
            throw CacheCodec.badRequest(
                    "cache '" + cache.name() + "' has a default TTL, so values may expire before they are written"
                            + " behind; remove that TTL, and use ttlAfterWrite instead",
                    null);
        }
        boolean updatesRemoveTtl =
                settings.flatMap(CacheDescription::eviction).equals(Optional.of(CacheOptions.Eviction.WRITTEN));
        if (options.ttlAfterWrite() != null && !updatesRemoveTtl) {
            throw CacheCodec.badRequest(
                    "with ttlAfterWrite, an updated value of cache '" + cache.name()
                            + "' may expire before it is written behind; set its eviction to written",
                    null);
        }
    }

    /** Throws if the cache's settings have changed so that unwritten values could be evicted. */
    void throwIfRejected() {
        MurmurException failure = rejection;
        if (failure != null) {
            throw failure;
        }
    }

    void stop() {
        cache.checkBlockingAllowed();
        stopped.countDown();
        try {
            if (!Thread.currentThread().equals(thread)) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isStopped() {
        return stopped.getCount() == 0 || cache.isClosed();
    }

    private void sendHeartbeats() {
        while (sleepUnlessStopped(TICK_MILLIS)) {
            try {
                if (!isPolling) {
                    feed.heartbeat();
                }
                checkCacheSettings();
                rejection = null;
            } catch (MurmurException e) {
                if (!e.isTransient() && rejection == null) {
                    LOG.error("write-behind of cache '{}' now rejects writes: {}", cache.name(), e.getMessage());
                    rejection = e;
                }
            }
        }
    }

    private void run() {
        try (feed) {
            while (!isStopped()) {
                processBatch();
            }
        } catch (MurmurException e) {
            LOG.warn(
                    "write-behind of cache '{}' could not leave its group; other members take over in 30 s: {}",
                    cache.name(),
                    e.getMessage());
        } finally {
            stopped.countDown();
        }
    }

    private void processBatch() {
        try {
            retrySetAside();
            List<UnwrittenRow> rows = coalesced(callWithRetry(this::pollBatch));
            for (int from = 0; from < rows.size(); from += options.batchSize()) {
                write(rows.subList(from, Math.min(rows.size(), from + options.batchSize())));
            }
            feed.markProcessed();
        } catch (Exception e) {
            feed.rewind();
            if (sleepUnlessStopped(TICK_MILLIS)) {
                LOG.error("write-behind of cache '{}' failed, and will retry: {}", cache.name(), e.toString());
            }
        }
    }

    /**
     * Polls until a batch is full or the maximum delay has passed. Returns an empty list after one second without
     * changes.
     */
    private List<ChangeEvent<Key, TypedValue>> pollBatch() {
        long idleMillis = nowMillis() + TICK_MILLIS;
        isPolling = true;
        try {
            return feed.poll(
                    options.maxDelay(),
                    count -> count >= options.batchSize() || isStopped() || (count == 0 && nowMillis() > idleMillis));
        } finally {
            isPolling = false;
        }
    }

    private List<UnwrittenRow> coalesced(List<ChangeEvent<Key, TypedValue>> changes) {
        Map<Key, UnwrittenRow> last = new LinkedHashMap<>();
        for (ChangeEvent<Key, TypedValue> change : changes) {
            UnwrittenRow row = null;
            if (change instanceof ChangeEvent.Put<Key, TypedValue> put && !written.isTtlUpdate(put)) {
                row = new UnwrittenRow(put.key(), put.value(), put.expiresAt().isPresent());
            } else if (change instanceof ChangeEvent.Delete<Key, TypedValue> removed) {
                row = new UnwrittenRow(removed.key(), null, false);
            } else if (change instanceof ChangeEvent.Unreadable<Key, TypedValue> unreadable) {
                // Raw keys and values always decode, so a node must have rejected the request.
                throw unreadable.cause();
            } else if (change instanceof ChangeEvent.SnapshotStart<Key, TypedValue> start) {
                logRestart(start.reason());
            }
            if (row != null && row.shouldWrite(options)) {
                last.put(row.key(), row);
            }
        }
        return List.copyOf(last.values());
    }

    /**
     * Logs which changes the database may have missed. Deletions by {@link WriteBehind#delete} are stored as entries,
     * so lag never loses them.
     */
    private void logRestart(ChangeEvent.Reason reason) {
        if (reason == ChangeEvent.Reason.NEW) {
            LOG.info("write-behind of cache '{}' has no position, and writes all entries", cache.name());
        } else if (options.propagatesDeletes()) {
            LOG.error(
                    "write-behind of cache '{}' has missed removals, because {};"
                            + " delete the rows whose keys the cache does not have",
                    cache.name(),
                    reason == ChangeEvent.Reason.CLEARED
                            ? "the cache was cleared"
                            : "it was more than hint-window behind");
        } else if (reason == ChangeEvent.Reason.CLEARED) {
            LOG.warn("cache '{}' was cleared; values that had not been written behind are lost", cache.name());
        } else {
            LOG.warn(
                    "write-behind of cache '{}' was more than hint-window behind, and writes all entries again",
                    cache.name());
        }
    }

    private void write(List<UnwrittenRow> rows) {
        Throwable failure = attempt(rows);
        if (failure == null) {
            pausesInARow = 0;
            return;
        }
        if (!isDataError(failure)) {
            LOG.warn(
                    "cannot write {} entries of cache '{}' to the database; retrying: {}",
                    rows.size(),
                    cache.name(),
                    failure.toString());
            pause(BACKOFF.after(pausesInARow++).toMillis());
        }
        if (rows.size() > 1) {
            write(rows.subList(0, rows.size() / 2));
            write(rows.subList(rows.size() / 2, rows.size()));
        } else {
            LOG.warn(
                    "cannot write {} to the database; it is set aside for a later retry: {}",
                    rows.get(0).key(),
                    failure.toString());
            runWithRetry(() -> setAside.add(rows.get(0).key(), failure.toString()));
        }
    }

    /**
     * Returns whether a bad entry, not an outage, caused the failure. SQLSTATE class 22 is invalid data, and 23 a
     * constraint violation.
     */
    private static boolean isDataError(Throwable failure) {
        return failure instanceof IllegalArgumentException
                || failure instanceof InvalidRequestException
                || (failure instanceof SQLException sql
                        && String.valueOf(sql.getSQLState()).matches("2[23].*"))
                || (failure.getCause() != null && isDataError(failure.getCause()));
    }

    /**
     * Makes one attempt to write the rows that are still assigned to this member. Returns the failure, or null on
     * success.
     */
    private @Nullable Throwable attempt(List<UnwrittenRow> rows) {
        runWithRetry(feed::heartbeat);
        List<UnwrittenRow> assigned =
                rows.stream().filter(row -> feed.isAssigned(row.key())).toList();
        Throwable failure = null;
        try {
            if (!assigned.isEmpty()) {
                database.write(assigned);
            }
        } catch (Exception | Error e) {
            failure = e;
        }
        runWithRetry(feed::save);
        List<UnwrittenRow> late =
                assigned.stream().filter(row -> !feed.isAssigned(row.key())).toList();
        if (!late.isEmpty()) {
            // These rows may have overwritten newer ones, so the member that now has their keys must write them again.
            runWithRetry(
                    () -> setAside.addLate(late.stream().map(UnwrittenRow::key).toList()));
        } else if (failure == null) {
            runWithRetry(() -> written.release(assigned));
        }
        return failure;
    }

    /**
     * Retries the failed database writes whose backoff has ended. Runs only between batches, because a pending batch
     * could hold an older value of the same key.
     */
    private void retrySetAside() {
        long startMillis = nowMillis();
        if (startMillis - retriedMillis < TICK_MILLIS) {
            return;
        }
        for (WriteBehindRetry item : callWithRetry(setAside::read)) {
            if (item.dueMillis() <= cache.clock().wallMillis() && feed.isAssigned(item.key())) {
                retry(item);
                if (nowMillis() - startMillis > RETRY_MILLIS) {
                    break;
                }
            }
        }
        retriedMillis = nowMillis();
    }

    private void retry(WriteBehindRetry item) {
        ReadResult<TypedValue> read = callWithRetry(() -> cache.synchronous().read(item.key(), FeedRequests.QUORUM));
        UnwrittenRow row = new UnwrittenRow(
                item.key(), read.value().orElse(null), read.expiresAt().isPresent());
        if (item.lastError().equals(SetAsideList.LATE) && !row.shouldWrite(options)) {
            LOG.error(
                    "{} was written late and is no longer cached; its database row may be stale, so check it",
                    item.key());
        }
        Throwable failure = row.shouldWrite(options) ? attempt(List.of(row)) : null;
        if (failure != null) {
            runWithRetry(() -> setAside.add(item.key(), failure.toString()));
        } else if (feed.isAssigned(item.key())) {
            runWithRetry(() -> setAside.remove(item));
        }
    }

    /** Retries a cluster operation until it succeeds or fails permanently. */
    private <T> T callWithRetry(Supplier<T> call) {
        while (true) {
            try {
                return call.get();
            } catch (MurmurException e) {
                if (!e.isTransient()) {
                    throw e;
                }
                pause(TICK_MILLIS);
                LOG.warn("write-behind of cache '{}' is waiting for the cluster: {}", cache.name(), e.getMessage());
            }
        }
    }

    private void runWithRetry(Runnable call) {
        callWithRetry(() -> {
            call.run();
            return true;
        });
    }

    private void pause(long millis) {
        if (!sleepUnlessStopped(millis)) {
            throw new CancellationException("write-behind is closed");
        }
    }

    private boolean sleepUnlessStopped(long millis) {
        try {
            return !stopped.await(millis, TimeUnit.MILLISECONDS) && !isStopped();
        } catch (InterruptedException e) {
            // Only the application's writer interrupts these threads, which is no reason to stop.
            return !isStopped();
        }
    }

    private long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(cache.clock().monotonicNanos());
    }
}
