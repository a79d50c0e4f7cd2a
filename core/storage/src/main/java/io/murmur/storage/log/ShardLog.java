package io.murmur.storage.log;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Units;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches one shard's writes, votes and promises for the commit log. One batch fills while the previous one is being logged.
 * Confined to the shard's thread.
 */
public final class ShardLog {

    private final int index;
    private final StoreThreads threads;
    private final long maxPendingBytes;
    private final Runnable onSubmitted;
    private final Runnable submitBatch = this::submitBatch;
    /** The batch with the latest unapplied range tombstone, or null. Reads of all keys wait for it. */
    private @Nullable LogBatch clearing;

    private @Nullable CommitLog log;
    private LogBatch filling;
    private @Nullable LogBatch inFlight;
    private @Nullable LogBatch applying;

    /**
     * Idle batches, pooled to reuse their buffers. At most three batches exist: one filling, one being logged and one
     * being applied.
     */
    private final Deque<LogBatch> spares = new ArrayDeque<>();

    private long inFlightSegment = Long.MAX_VALUE;
    /** Segment of the batch that is being applied to the memtable. */
    private long appliedSegment = Long.MAX_VALUE;

    private boolean isSubmitScheduled;
    private int retriedOutcomes;

    /** The time for which each batch is held back, which slows writers down while compaction is behind. */
    private Supplier<Duration> delay = () -> Duration.ZERO;

    /**
     * Creates the write queue of a shard. Nothing is logged before {@link #start} is called.
     *
     * @param onSubmitted called when a batch is submitted to the commit log, which may change {@link #oldestUnapplied}
     */
    public ShardLog(int index, StoreThreads threads, long maxPendingBytes, Runnable onSubmitted) {
        this.index = index;
        this.threads = threads;
        this.maxPendingBytes = maxPendingBytes;
        this.onSubmitted = onSubmitted;
        this.filling = new LogBatch(index);
    }

    public void start(CommitLog commitLog, Supplier<Duration> delayOfBatches) {
        log = commitLog;
        delay = delayOfBatches;
    }

    /** Schedules an fsync of the commit log, and calls back on the log thread when it is done. */
    public void syncSoon(Runnable callback) {
        Objects.requireNonNull(log).syncSoon(callback);
    }

    /**
     * Returns whether the backlog is too large for another write. Queued large values count only against large writes,
     * which leaves capacity for small ones.
     */
    public boolean isFull(boolean isLarge) {
        return (isLarge ? filling.weightBytes() : filling.bytesWithoutLargeValues()) >= maxPendingBytes;
    }

    /** Describes the backlog, for the error message of a rejected write. */
    public String backlog() {
        return Units.bytes(filling.weightBytes()) + " are queued for the commit log";
    }

    /**
     * Queues a write.
     *
     * @param mayGrow false if the cell is known to add no data, so that it may be logged below the free-disk floor
     */
    public void add(Key key, Cell cell, boolean mayGrow, Durability durability, Consumer<WriteOutcome> callback) {
        filling.add(key, cell, mayGrow, durability, callback);
        if (RangeTombstone.isKey(key)) {
            clearing = filling;
        }
        scheduleSubmit();
    }

    /** Queues a vote of approximately this positive size. */
    public void addVote(LogBatch.QueuedVote vote, long weightBytes) {
        filling.addVote(vote, weightBytes);
        scheduleSubmit();
    }

    /** Queues the outcome of a vote, which is logged with the next write, vote or promise. */
    public void addOutcome(VoteEntry entry) {
        filling.addOutcome(entry);
    }

    /** Returns the number of outcomes that the last batch has failed to store. */
    public int retriedOutcomes() {
        return retriedOutcomes;
    }

    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        filling.promise(timestamp, callback);
        scheduleSubmit();
    }

    private void scheduleSubmit() {
        if (inFlight == null && !isSubmitScheduled) {
            // Defer, so that other writes of this event-loop iteration join the batch.
            isSubmitScheduled = true;
            threads.runOnShard(index, submitBatch);
        }
    }

    private void submitBatch() {
        isSubmitScheduled = false;
        if (inFlight != null || filling.isEmpty() || log == null) {
            return;
        }
        filling.seal();
        inFlight = filling;
        filling = spares.isEmpty() ? new LogBatch(index) : spares.pop();
        inFlightSegment = log.segment();
        onSubmitted.run();
        CommitLog target = log;
        LogBatch batch = inFlight;
        Duration wait = delay.get();
        if (wait.isZero()) {
            target.append(batch);
        } else {
            threads.timersOf(index).after(wait, () -> target.append(batch));
        }
    }

    /** Returns whether a read of the key must wait for a pending write or clear. */
    public boolean isInFlight(Key key) {
        return clearing != null || lastBatchWith(key) != null;
    }

    /** Returns the batch with the key's latest unapplied write, or null if there is none. */
    private @Nullable LogBatch lastBatchWith(Key key) {
        if (filling.hasPendingWrite(key)) {
            return filling;
        }
        if (inFlight != null && inFlight.hasPendingWrite(key)) {
            return inFlight;
        }
        return applying != null && applying.hasPendingWrite(key) ? applying : null;
    }

    /** Calls back once all pending writes that affect the key are applied, or immediately if there are none. */
    public void whenApplied(Key key, Runnable callback) {
        LogBatch last = lastBatchWith(key);
        if (clearing != null) {
            whenAllApplied(callback);
        } else if (last == null) {
            callback.run();
        } else {
            last.whenApplied(callback);
        }
    }

    /** Calls back once all pending writes are applied, or immediately if there are none. */
    public void whenAllApplied(Runnable callback) {
        if (!filling.isEmpty()) {
            filling.whenApplied(callback);
        } else if (inFlight != null) {
            inFlight.whenApplied(callback);
        } else if (applying != null) {
            applying.whenApplied(callback);
        } else {
            callback.run();
        }
    }

    /**
     * Completes a batch that the commit log has handed back.
     *
     * @param apply applies the batch's writes
     */
    public void onBatchDone(LogBatch batch, Runnable apply) {
        Invariants.check(batch.equals(inFlight), "the commit log returned a batch that was not in flight");
        batch.checkStored(inFlightSegment);
        inFlight = null;
        applying = batch;
        appliedSegment = batch.segment();
        retriedOutcomes = batch.fault() == null ? 0 : filling.retryOutcomesOf(batch);
        // Submit the next batch first, so that the log works while this one is applied.
        submitBatch();
        apply.run();
        batch.markApplied();
        if (batch.equals(clearing)) {
            clearing = null;
        }
        batch.completePromises();
        appliedSegment = Long.MAX_VALUE;
        applying = null;
        batch.completeAndReset();
        spares.push(batch);
    }

    /** Returns the oldest log segment that may contain writes not yet applied to the memtable. */
    public long oldestUnapplied() {
        return Math.min(appliedSegment, inFlight == null ? Long.MAX_VALUE : inFlightSegment);
    }
}
