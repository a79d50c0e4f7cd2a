package io.murmur.storage.log;

import io.murmur.cluster.Storage.PromiseOutcome;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.storage.runtime.StoreThreads;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and promises of one shard on their way through the commit log, in batches: one is in the log while the next fills. On the shard's thread
 * alone, but for what it hands to the log.
 */
public final class ShardLog {

    private final int index;
    private final StoreThreads threads;
    private final long maxPendingBytes;
    private final Runnable delivered;
    private final Runnable handOver = this::handOver;
    /** The batch of the last mark that is in the log and does not hide anything yet: reads of all keys wait for it. */
    private @Nullable LogBatch clearing;

    private @Nullable CommitLog log;
    private LogBatch filling;
    private @Nullable LogBatch inFlight;
    private @Nullable LogBatch applying;

    /** With their buffers, which have grown to what is needed. There are three batches at most: one that fills, one in the log, one that is applied. */
    private final Deque<LogBatch> spares = new ArrayDeque<>();

    private long inFlightSegment = Long.MAX_VALUE;
    /** Of the batch that is in the log and not yet, or not wholly, in memory. */
    private long appliedSegment = Long.MAX_VALUE;

    private boolean handOverIsDue;

    /** @param delivered told after {@link #oldestUnapplied} has changed */
    public ShardLog(int index, StoreThreads threads, long maxPendingBytes, Runnable delivered) {
        this.index = index;
        this.threads = threads;
        this.maxPendingBytes = maxPendingBytes;
        this.delivered = delivered;
        this.filling = new LogBatch(index);
    }

    public void begin(CommitLog commitLog) {
        log = commitLog;
    }

    /** Has all that is in the log by now written for good, soon. */
    public void syncSoon(Runnable then) {
        Objects.requireNonNull(log).syncSoon(then);
    }

    /** Returns whether too much waits already; less may for long cells, so that short ones still find room. */
    public boolean isFull(boolean isLong) {
        return (isLong ? filling.weightBytes() : filling.shortBytes()) >= maxPendingBytes;
    }

    /** Returns what waits, for people. */
    public String waiting() {
        return filling.weightBytes() + " bytes wait for the commit log";
    }

    public void add(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
        filling.add(key, cell, durability, then);
        if (ClearMark.isKey(key)) {
            clearing = filling;
        }
        handOverSoon();
    }

    public void promise(long timestamp, Consumer<PromiseOutcome> then) {
        filling.promise(timestamp, then);
        handOverSoon();
    }

    private void handOverSoon() {
        if (inFlight == null && !handOverIsDue) {
            // Not at once: what else is ready in this turn of the shard's loop goes into the same batch.
            handOverIsDue = true;
            threads.toShard(index, handOver);
        }
    }

    private void handOver() {
        handOverIsDue = false;
        if (inFlight != null || filling.isEmpty() || log == null) {
            return;
        }
        inFlight = filling;
        filling = spares.isEmpty() ? new LogBatch(index) : spares.pop();
        inFlightSegment = log.segment();
        delivered.run();
        log.append(inFlight);
    }

    /** Returns whether a read of the key has to wait. */
    public boolean isUnderWay(Key key) {
        return clearing != null || lastWith(key) != null;
    }

    /** Returns the batch of a key's last write that is not applied yet; null when there is none. */
    private @Nullable LogBatch lastWith(Key key) {
        if (filling.has(key)) {
            return filling;
        }
        if (inFlight != null && inFlight.has(key)) {
            return inFlight;
        }
        return applying != null && applying.has(key) ? applying : null;
    }

    /** Calls back when all that is under way for a key has its effect; at once when nothing is. */
    public void whenApplied(Key key, Runnable then) {
        LogBatch last = lastWith(key);
        if (clearing != null) {
            whenAllApplied(then);
        } else if (last == null) {
            then.run();
        } else {
            last.whenSettled(then);
        }
    }

    /** Calls back when all that is under way has its effect; at once when nothing is. */
    public void whenAllApplied(Runnable then) {
        if (!filling.isEmpty()) {
            filling.whenSettled(then);
        } else if (inFlight != null) {
            inFlight.whenSettled(then);
        } else if (applying != null) {
            applying.whenSettled(then);
        } else {
            then.run();
        }
    }

    /**
     * Takes back a batch that the log is done with.
     *
     * @param apply gives its writes their effect
     */
    public void done(LogBatch batch, Runnable apply) {
        inFlight = null;
        applying = batch;
        appliedSegment = batch.segment();
        // First of all, so that the log is at work while this batch is applied.
        handOver();
        apply.run();
        batch.forgetKeys();
        if (batch.equals(clearing)) {
            clearing = null;
        }
        batch.answerPromises();
        appliedSegment = Long.MAX_VALUE;
        applying = null;
        batch.settle();
        spares.push(batch);
    }

    /** Returns the oldest log segment of which not all is in memory. */
    public long oldestUnapplied() {
        return Math.min(appliedSegment, inFlight == null ? Long.MAX_VALUE : inFlightSegment);
    }
}
