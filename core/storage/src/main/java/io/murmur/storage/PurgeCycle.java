package io.murmur.storage;

import io.murmur.model.Countdown;
import io.murmur.spi.Timers;
import io.murmur.storage.compaction.TombstonePurge;
import io.murmur.storage.log.CommitLog;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.sstable.SsTableSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Makes raised purge boundaries safe for compaction to use. A round starts one interval after a boundary was raised,
 * and covers all boundaries raised by then:
 * <ol>
 *   <li>Each shard takes a snapshot of its purge boundaries, and waits for earlier writes to be applied.
 *   <li>The commit log starts a new segment, and memtables with earlier writes are flushed. Every later write was
 *       checked against the snapshot, or copied from another replica regardless of age
 *       ({@link io.murmur.spi.Rebuild#write}).
 *   <li>Once all earlier segments are deleted, and thus all their writes are in SSTables, compaction may use the
 *       snapshot.
 * </ol>
 *
 * <p>This costs at most one extra flush per shard and interval. Runs on shard 0's thread.
 */
final class PurgeCycle {

    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final List<ShardStore> shards;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final Duration interval;
    private final CommitLog log;
    private final SsTableSet tables;
    private final TombstonePurge purge;
    private final Runnable onPurgeAllowed;
    private final List<Runnable> afterNextRound = new ArrayList<>();
    private List<Runnable> afterThisRound = List.of();
    private boolean due;
    private Timers.@Nullable Timer scheduled;
    private boolean running;
    /** The round waits until all segments up to this one are deleted. */
    private long lastOldSegment;
    /** Non-null while the round waits for segments to be deleted. */
    private Timers.@Nullable Timer retryTimer;

    /**
     * Creates a cycle, which is idle until a purge boundary is raised.
     *
     * @param onPurgeAllowed called when compaction may use the new boundaries
     */
    PurgeCycle(
            List<ShardStore> shards,
            StoreThreads threads,
            BackgroundJobs jobs,
            Duration interval,
            CommitLog log,
            SsTableSet tables,
            TombstonePurge purge,
            Runnable onPurgeAllowed) {
        this.shards = shards;
        this.threads = threads;
        this.jobs = jobs;
        this.interval = interval;
        this.log = log;
        this.tables = tables;
        this.purge = purge;
        this.onPurgeAllowed = onPurgeAllowed;
    }

    /** Schedules a round because a purge boundary was raised or loaded at startup. Thread-safe. */
    void onBoundaryRaised() {
        threads.runOnShard(0, () -> {
            due = true;
            schedule();
        });
    }

    /**
     * Starts a round as soon as possible. Thread-safe.
     *
     * @param callback called on shard 0's thread when no earlier write remains in a memtable or in the commit log
     */
    void runNow(Runnable callback) {
        threads.runOnShard(0, () -> {
            afterNextRound.add(callback);
            schedule();
        });
    }

    private void schedule() {
        if (!afterNextRound.isEmpty() && !running) {
            startRound();
        } else if (due && scheduled == null && !running) {
            scheduled = threads.timers().after(interval, this::startRound);
        }
    }

    private void startRound() {
        Timers.cancel(scheduled);
        scheduled = null;
        afterThisRound = List.copyOf(afterNextRound);
        afterNextRound.clear();
        due = false;
        running = true;
        Runnable onPrepared = Countdown.of(shards.size(), this::roll);
        threads.forEachShard(shards, shard -> shard.prepareToPurge(() -> threads.runOnShard(0, onPrepared)));
    }

    private void roll() {
        if (!jobs.isClosing()) {
            log.rollSoon(segment -> threads.runOnShard(0, () -> rolled(segment)));
        }
    }

    private void rolled(OptionalLong previousSegment) {
        if (previousSegment.isPresent()) {
            lastOldSegment = previousSegment.getAsLong();
            releaseOldSegments();
        } else {
            threads.timers().after(RETRY_DELAY, this::roll);
        }
    }

    /**
     * Flushes memtables and deletes the old segments. Retries until they are gone, because a flush or a deletion may
     * fail, or a shard may not have applied its last logged writes yet.
     */
    private void releaseOldSegments() {
        if (jobs.isClosing()) {
            return;
        }
        long segment = lastOldSegment + 1;
        threads.forEachShard(shards, shard -> shard.flushOlderThan(segment, () -> {}));
        log.deleteUnneededSoon();
        retryTimer = threads.timers().after(RETRY_DELAY, this::releaseOldSegments);
    }

    /**
     * Continues the purge round if the commit log segments that it waits for have been deleted. Thread-safe.
     *
     * @param oldestSegment the oldest remaining segment, or {@code Long.MAX_VALUE} if there is none
     */
    void onSegmentsDeleted(long oldestSegment) {
        threads.runOnShard(0, () -> {
            if (retryTimer != null && oldestSegment > lastOldSegment) {
                retryTimer.cancel();
                retryTimer = null;
                allow();
            }
        });
    }

    private void allow() {
        // Deleted values must not outlive their tombstones in a spare file.
        log.deleteSparesSoon();
        Runnable onAllowed = Countdown.of(shards.size(), this::allowed);
        threads.forEachShard(shards, shard -> {
            shard.allowPurge();
            threads.runOnShard(0, onAllowed);
        });
    }

    private void allowed() {
        running = false;
        purge.startRound(tables.tables());
        afterThisRound.forEach(Runnable::run);
        onPurgeAllowed.run();
        schedule();
    }
}
