package io.murmur.storage;

import io.murmur.model.CacheRange;
import io.murmur.storage.compaction.CompactionStrategy;
import io.murmur.storage.compaction.RangeRemoval;
import io.murmur.storage.compaction.TombstonePurge;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.DamagedTableException;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and removes the cells of ranges that this node no longer owns. A removal has these phases:
 * <ol>
 *   <li>Each shard starts to reject late writes to the ranges, and evicts them from its row cache. A cached cell that is
 *       not on disk would make the shard skip a later write of that cell.
 *   <li>Memtables are flushed, and their commit log segments deleted. Otherwise a restart could replay a removed value
 *       after the range has returned, and after its tombstone has been purged.
 *   <li>{@link RangeRemoval} rewrites the SSTables, while compaction is paused.
 * </ol>
 *
 * <p>Cell observers are not notified, because no key changes for clients. Thread-safe. Callbacks run on any thread, and
 * may be omitted once the store is closing.
 */
public final class RangeRemover {

    private static final Logger LOG = LoggerFactory.getLogger(RangeRemover.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final List<ShardStore> shards;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final SsTableSet tables;
    private final DiskSpace space;
    private final TombstonePurge purge;
    private final PurgeCycle purgeCycle;
    private final CompactionStrategy compactions;
    private final DamageHandler damageHandler;

    public RangeRemover(
            List<ShardStore> shards,
            StoreThreads threads,
            BackgroundJobs jobs,
            SsTableSet tables,
            DiskSpace space,
            TombstonePurge purge,
            PurgeCycle purgeCycle,
            CompactionStrategy compactions,
            DamageHandler damageHandler) {
        this.shards = shards;
        this.threads = threads;
        this.jobs = jobs;
        this.tables = tables;
        this.space = space;
        this.purge = purge;
        this.purgeCycle = purgeCycle;
        this.compactions = compactions;
        this.damageHandler = damageHandler;
    }

    @FunctionalInterface
    private interface Job {
        void run() throws IOException;
    }

    /**
     * Flushes the memtables, and finds the ranges that have cells, including cleared and purged ones.
     *
     * @param candidates returns the ranges to check for a cache name; called on a background thread
     * @param callback receives the ranges, or none if an SSTable could not be read
     */
    public void findStored(Function<String, List<CacheRange>> candidates, Consumer<List<CacheRange>> callback) {
        threads.runOnEachShard(
                shards,
                (shard, done) -> shard.flushOlderThan(Long.MAX_VALUE, done),
                () -> inBackground(
                        () -> callback.accept(tables.findStored(candidates)), () -> callback.accept(List.of())));
    }

    /**
     * Starts a removal. The previous one must have ended or been cancelled.
     *
     * @param ranges ranges without range tombstones
     * @param callback receives the number of freed bytes once the removal has finished, failed or been cancelled
     * @return cancels the removal; see {@link RangeRemoval#stop}. The ranges can be used as soon as it returns.
     */
    public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
        RangeRemoval removal = new RangeRemoval(ranges, tables, space, purge);
        Runnable end = () -> {
            if (removal.stop()) {
                threads.runOnEachShard(
                        shards,
                        (shard, done) -> shard.endRemoval(removal, done),
                        () -> callback.accept(removal.freedBytes()));
            }
        };
        threads.runOnEachShard(
                shards,
                (shard, done) -> shard.startRemoval(removal, done),
                () -> purgeCycle.runNow(() -> rewrite(removal, end)));
        return end;
    }

    /** Waits for a running compaction, and rewrites the SSTables. Runs on shard 0's thread. */
    private void rewrite(RangeRemoval removal, Runnable end) {
        if (compactions.tryPause()) {
            step(removal, () -> {
                removal.closeFiles();
                compactions.resume();
                end.run();
            });
        } else {
            threads.timers().after(POLL_INTERVAL, () -> rewrite(removal, end));
        }
    }

    private void step(RangeRemoval removal, Runnable finish) {
        inBackground(
                () -> {
                    if (!removal.isStopped() && removal.step()) {
                        step(removal, finish);
                    } else {
                        finish.run();
                    }
                },
                finish);
    }

    private void inBackground(Job job, Runnable onFailure) {
        if (!jobs.tryStart()) {
            onFailure.run();
            return;
        }
        threads.background().execute(() -> {
            try {
                job.run();
            } catch (IOException | UncheckedIOException e) {
                if ((e instanceof UncheckedIOException ? e.getCause() : e) instanceof DamagedTableException damaged) {
                    damageHandler.report(
                            damaged.number(), "cleanup could not read an SSTable: " + damaged.getMessage());
                } else {
                    LOG.warn("cleanup failed and will be retried; check the free disk space: {}", e.toString());
                }
                onFailure.run();
            } finally {
                jobs.finish();
            }
        });
    }
}
