package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.protocol.feed.SetAsideKey;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follower that hands a cache's changes to a database, on one thread; a second one keeps its keys for it while the database is slow.
 *
 * <p>A change counts as dealt with once the database has it, or its key is on the {@link SetAsideList}. A batch that fails is halved until single entries fail, and these are set aside. Pauses
 * between failures grow, so an absent database is asked seldom and few entries are set aside for it. Nothing depends on telling the two cases apart.
 */
final class WriteBehindWorker {

    private static final Logger LOG = LoggerFactory.getLogger(WriteBehind.class);
    private static final String GROUP = "write-behind";
    private static final long FIRST_PAUSE_MILLIS = 5;
    private static final long MAX_PAUSE_MILLIS = 10_000;
    private static final long TICK_MILLIS = 1000;
    /** Time for entries that were set aside, in each tick. */
    private static final long RETRY_MILLIS = 500;

    private final Cache<Key, byte[]> cache;
    private final Database database;
    private final SetAsideList setAside;
    private final WriteBehindOptions options;
    private final FeedCalls calls;
    private final ChangeFeed<Key, byte[]> feed;
    private final WrittenRows written;
    private final Thread thread = daemon(this::run, "murmur-write-behind");
    private final CountDownLatch stopped = new CountDownLatch(1);

    private volatile @Nullable MurmurException refusal;
    /** Then the feed is taken, and keeps its keys by itself. */
    private volatile boolean isGathering;

    private long pauseMillis = FIRST_PAUSE_MILLIS;
    private long retriedMillis;

    /** The user's writer, behind the cache's codecs. */
    interface Database {
        void write(List<UnwrittenRow> rows) throws Exception;
    }

    WriteBehindWorker(Cache<Key, byte[]> cache, Database database, SetAsideList setAside, WriteBehindOptions options) {
        this.cache = cache;
        this.database = database;
        this.setAside = setAside;
        this.options = options;
        this.calls = new FeedCalls(cache);
        this.feed = cache.changes(GROUP);
        this.written = new WrittenRows(cache, options.timeToLive());
        this.retriedMillis = nowMillis();
    }

    private static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    void start() {
        calls.refuseEviction();
        thread.start();
        daemon(this::beat, "murmur-write-behind-heartbeat").start();
    }

    /** Throws when the cache has got settings by which values may be lost. */
    void throwIfRefused() {
        MurmurException why = refusal;
        if (why != null) {
            throw why;
        }
    }

    void stop() {
        cache.mayBlock();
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

    private void beat() {
        while (goesOnAfter(TICK_MILLIS)) {
            try {
                if (!isGathering) {
                    feed.heartbeat();
                }
                calls.refuseEviction();
                refusal = null;
            } catch (MurmurException e) {
                if (!e.isTransient() && refusal == null) {
                    LOG.error("write-behind of cache '{}' takes no more values: {}", cache.name(), e.getMessage());
                    refusal = e;
                }
            }
        }
    }

    private void run() {
        try (feed) {
            while (!isStopped()) {
                turn();
            }
        } catch (MurmurException e) {
            LOG.warn(
                    "write-behind of cache '{}' could not leave its group; others go on in 30 s: {}",
                    cache.name(),
                    e.getMessage());
        } finally {
            stopped.countDown();
        }
    }

    private void turn() {
        try {
            retrySetAside();
            List<UnwrittenRow> rows = coalesced(answered(this::gather));
            for (int from = 0; from < rows.size(); from += options.batchSize()) {
                write(rows.subList(from, Math.min(rows.size(), from + options.batchSize())));
            }
            feed.settle();
        } catch (RuntimeException e) {
            feed.giveBack();
            if (goesOnAfter(TICK_MILLIS)) {
                LOG.error("write-behind of cache '{}' is held up: {}", cache.name(), e.toString());
            }
        }
    }

    /** Returns a full batch, or what has come in the longest delay; nothing after a tick without a change. */
    private List<EntryChange<Key, byte[]>> gather() {
        long idleMillis = nowMillis() + TICK_MILLIS;
        isGathering = true;
        try {
            return feed.gather(
                    options.maxDelay(),
                    count -> count >= options.batchSize() || isStopped() || (count == 0 && nowMillis() > idleMillis));
        } finally {
            isGathering = false;
        }
    }

    private List<UnwrittenRow> coalesced(List<EntryChange<Key, byte[]>> changes) {
        Map<Key, UnwrittenRow> last = new LinkedHashMap<>();
        for (EntryChange<Key, byte[]> change : changes) {
            UnwrittenRow row = null;
            if (change instanceof EntryChange.Put<Key, byte[]> put && !written.isEcho(put)) {
                row = new UnwrittenRow(put.key(), put.value(), put.expiresAt().isPresent());
            } else if (change instanceof EntryChange.Removed<Key, byte[]> removed) {
                row = new UnwrittenRow(removed.key(), null, false);
            } else if (change instanceof EntryChange.Unreadable<Key, byte[]> refused) {
                // Any key and any value can be read here: a node has refused the call.
                throw refused.why();
            } else if (change instanceof EntryChange.StartedOver<Key, byte[]> start) {
                report(start.reason());
            }
            if (row != null && row.isWantedBy(options)) {
                last.put(row.key(), row);
            }
        }
        return List.copyOf(last.values());
    }

    /** Logs what the database may have missed. Deletions by {@link WriteBehind#delete} are entries, which wait for any time. */
    private void report(EntryChange.Reason reason) {
        if (reason == EntryChange.Reason.NEW) {
            LOG.info("write-behind of cache '{}' has no position, and writes all entries", cache.name());
        } else if (options.mirrorsRemovals()) {
            LOG.error(
                    "write-behind of cache '{}' has missed removals, because {}; delete the rows whose keys the cache does not have",
                    cache.name(),
                    reason == EntryChange.Reason.CLEARED
                            ? "the cache was cleared"
                            : "it was more than hint-window behind");
        } else if (reason == EntryChange.Reason.CLEARED) {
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
            pauseMillis = FIRST_PAUSE_MILLIS;
            return;
        }
        if (!isOfAnEntry(failure)) {
            LOG.warn(
                    "{} entries of cache '{}' were not written, and are tried again: {}",
                    rows.size(),
                    cache.name(),
                    failure.toString());
            pause(pauseMillis);
            pauseMillis = Math.min(MAX_PAUSE_MILLIS, 2 * pauseMillis);
        }
        if (rows.size() > 1) {
            write(rows.subList(0, rows.size() / 2));
            write(rows.subList(rows.size() / 2, rows.size()));
        } else {
            LOG.warn("{} is set aside: {}", rows.get(0).key(), failure.toString());
            done(() -> setAside.add(rows.get(0).key(), failure.toString()));
        }
    }

    /** Returns whether the database is known to be well: of SQL's states 22 is bad data, and 23 a broken constraint. */
    private static boolean isOfAnEntry(Throwable failure) {
        return failure instanceof IllegalArgumentException
                || failure instanceof MurmurException.BadRequest
                || (failure instanceof SQLException sql
                        && String.valueOf(sql.getSQLState()).matches("2[23].*"))
                || (failure.getCause() != null && isOfAnEntry(failure.getCause()));
    }

    /** Calls the database once, for those rows that are still this member's. Returns its failure; null when there was none. */
    private @Nullable Throwable attempt(List<UnwrittenRow> rows) {
        done(feed::heartbeat);
        List<UnwrittenRow> own =
                rows.stream().filter(row -> feed.holds(row.key())).toList();
        Throwable failure = null;
        try {
            if (!own.isEmpty()) {
                database.write(own);
            }
        } catch (Exception | Error e) {
            failure = e;
        }
        done(feed::save);
        List<UnwrittenRow> late =
                own.stream().filter(row -> !feed.holds(row.key())).toList();
        if (!late.isEmpty()) {
            // They may have overwritten what another member has written meanwhile, so that one writes them again.
            done(() -> setAside.addLate(late.stream().map(UnwrittenRow::key).toList()));
        } else if (failure == null) {
            done(() -> written.release(own));
        }
        return failure;
    }

    /** Only between batches: one that waits could have an older value of the same key. */
    private void retrySetAside() {
        long startMillis = nowMillis();
        if (startMillis - retriedMillis < TICK_MILLIS) {
            return;
        }
        for (SetAsideKey one : answered(setAside::read)) {
            if (one.dueMillis() <= cache.clock().wallMillis() && feed.holds(one.key())) {
                retry(one);
                if (nowMillis() - startMillis > RETRY_MILLIS) {
                    break;
                }
            }
        }
        retriedMillis = nowMillis();
    }

    private void retry(SetAsideKey one) {
        Read<byte[]> read = answered(() -> cache.blocking().read(one.key(), FeedCalls.QUORUM));
        UnwrittenRow row = new UnwrittenRow(
                one.key(), read.value().orElse(null), read.expiresAt().isPresent());
        if (one.why().equals(SetAsideList.LATE) && !row.isWantedBy(options)) {
            LOG.error("{} was written late, and the cache holds nothing to write over it: check its row", one.key());
        }
        Throwable failure = row.isWantedBy(options) ? attempt(List.of(row)) : null;
        if (failure != null) {
            done(() -> setAside.add(one.key(), failure.toString()));
        } else if (feed.holds(one.key())) {
            done(() -> setAside.remove(one));
        }
    }

    /** Asks the cluster until it answers. */
    private <T> T answered(Supplier<T> call) {
        while (true) {
            try {
                return call.get();
            } catch (MurmurException e) {
                if (!e.isTransient()) {
                    throw e;
                }
                pause(TICK_MILLIS);
                LOG.warn("write-behind of cache '{}' waits for the cluster: {}", cache.name(), e.getMessage());
            }
        }
    }

    private void done(Runnable call) {
        answered(() -> {
            call.run();
            return true;
        });
    }

    private void pause(long millis) {
        if (!goesOnAfter(millis)) {
            throw new CancellationException("write-behind is closed");
        }
    }

    private boolean goesOnAfter(long millis) {
        try {
            return !stopped.await(millis, TimeUnit.MILLISECONDS) && !isStopped();
        } catch (InterruptedException e) {
            // Only a writer interrupts these threads, and that is no reason to end.
            return !isStopped();
        }
    }

    private long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(cache.clock().monotonicNanos());
    }
}
