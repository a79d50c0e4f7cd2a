package io.murmur.storage.log;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.runtime.DiskSpace;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes, votes and Paxos promises of one shard that become durable together. Not thread-safe: ownership passes from the
 * shard's thread to the log thread and back.
 */
public final class LogBatch {

    /**
     * A write that is waiting for the commit log.
     *
     * @param mayGrow false if the cell is known to add no data
     */
    public record QueuedWrite(Key key, Cell cell, boolean mayGrow, Consumer<WriteOutcome> callback) {
        private DiskSpace.Use use() {
            return DiskSpace.Use.of(key, cell, mayGrow);
        }
    }

    /**
     * A vote that is waiting for the commit log.
     *
     * @param callback receives the batch once the log has returned it
     */
    public record QueuedVote(
            VoteEntry entry, DiskSpace.Use use, @Nullable Consumer<LogBatch> callback) {}

    /** Approximate memory per pending promise. Only the highest timestamp is logged. */
    private static final int PROMISE_BYTES = 64;

    private static final int BUCKETS = 1 << 12;

    private final int shard;

    private final WireWriter bytes = WireWriter.zeroCopy();
    private final List<QueuedWrite> writes = new ArrayList<>();
    /** The votes and their outcomes, in order. They are encoded by {@link #seal}. */
    private final List<QueuedVote> votes = new ArrayList<>();

    /** The approximate size of the unencoded votes, or 0 if there are only outcomes. */
    private long voteBytes;

    /** Callbacks of the pending promises. */
    private final List<Consumer<PromiseOutcome>> promises = new ArrayList<>();
    /** Callbacks to run once this batch, and thus every earlier one, has been applied. */
    private final List<Runnable> appliedCallbacks = new ArrayList<>();

    private boolean needsSync;

    /** The greatest timestamp promised, or 0. */
    private long promised;

    /** Set by the log: the segment that holds this batch. */
    private long segment;

    /** Set by the log: whether an fsync has covered this batch. */
    private boolean isSynced;

    /** Set by the log if it could not store the batch. */
    private @Nullable StorageFault fault;

    private String faultDetail = "";

    /** Set by the log if the disk has space for only some kinds of writes. */
    private @Nullable Predicate<DiskSpace.Use> isAllowed;

    /**
     * The first unapplied key of each hash bucket. Unlike a set, it needs no object for each key. Accessed only on the
     * shard's thread, even while the log owns the batch.
     */
    private final @Nullable Key[] firstKeys = new Key[BUCKETS];

    /** The unapplied keys whose bucket was taken. */
    private final Set<Key> otherKeys = new HashSet<>();

    LogBatch(int shard) {
        this.shard = shard;
    }

    void add(Key key, Cell cell, boolean mayGrow, Durability durability, Consumer<WriteOutcome> callback) {
        LogFormat.writeEntry(bytes, key, cell);
        writes.add(new QueuedWrite(key, cell, mayGrow, callback));
        needsSync |= durability == Durability.FSYNC;
        if (firstKeys[bucket(key)] == null) {
            firstKeys[bucket(key)] = key;
        } else {
            otherKeys.add(key);
        }
    }

    void addVote(QueuedVote vote, long weightBytes) {
        votes.add(vote);
        voteBytes += weightBytes;
    }

    /** Adds an entry that waits for whatever else makes this batch non-empty. */
    void addOutcome(VoteEntry entry) {
        votes.add(new QueuedVote(entry, DiskSpace.Use.CONTROL, null));
    }

    /** Takes over the outcomes of the previous batch, which the log could not store, and returns their number. */
    int retryOutcomesOf(LogBatch failed) {
        List<QueuedVote> outcomes =
                failed.votes.stream().filter(vote -> vote.callback == null).toList();
        votes.addAll(0, outcomes);
        return outcomes.size();
    }

    /** Encodes the votes. Call it once, before the batch is passed to the log. */
    void seal() {
        votes.forEach(vote -> LogFormat.writeEntry(bytes, vote.entry));
        needsSync |= !votes.isEmpty();
    }

    /** Returns whether the batch has an unapplied write of the key. Always safe on the shard's thread. */
    boolean hasPendingWrite(Key key) {
        Key first = firstKeys[bucket(key)];
        return first != null && (first.equals(key) || otherKeys.contains(key));
    }

    private static int bucket(Key key) {
        return key.hashCode() & (BUCKETS - 1);
    }

    /** Marks all writes as applied, so that reads no longer wait for them. */
    void markApplied() {
        writes.forEach(write -> firstKeys[bucket(write.key())] = null);
        otherKeys.clear();
    }

    void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        promised = Timestamps.max(promised, timestamp);
        promises.add(callback);
        needsSync = true;
    }

    /** Returns the approximate memory size of the batch, excluding large values. */
    int bytesWithoutLargeValues() {
        return bytes.size() + promises.size() * PROMISE_BYTES;
    }

    /** Returns the approximate memory size of the batch. */
    long weightBytes() {
        return bytes.length() + voteBytes + (long) promises.size() * PROMISE_BYTES;
    }

    boolean isEmpty() {
        return writes.isEmpty() && promises.isEmpty() && voteBytes == 0;
    }

    void fail(StorageFault cause, String detail) {
        fault = cause;
        faultDetail = detail;
    }

    /** Removes the writes for which the disk is too full from the log record. Fails the batch if nothing is left. */
    void retain(Predicate<DiskSpace.Use> allowed, String detail) {
        isAllowed = allowed;
        faultDetail = detail;
        bytes.clear();
        for (QueuedWrite write : writes) {
            if (allowed.test(write.use())) {
                LogFormat.writeEntry(bytes, write.key(), write.cell());
            }
        }
        votes.stream().filter(vote -> allowed.test(vote.use)).forEach(vote -> LogFormat.writeEntry(bytes, vote.entry));
        if (bytes.length() == 0 && (promises.isEmpty() || !allowed.test(DiskSpace.Use.CONTROL))) {
            fault = StorageFault.DISK_FULL;
        }
    }

    public int shard() {
        return shard;
    }

    /** Returns the writes in the order in which they were added. */
    public List<QueuedWrite> writes() {
        return writes;
    }

    boolean needsSync() {
        return needsSync;
    }

    /** Returns the highest timestamp of the Paxos promises in this batch, or 0 if there are none. */
    long promised() {
        return promised;
    }

    /** Returns the size of this batch's log record, header included. */
    int recordBytes() {
        return LogFormat.RECORD_HEADER_BYTES + bytes.length();
    }

    /** Appends this batch to the buffer as one log record. */
    void writeRecord(ByteBuffer buffer, long segmentId, long syncedLength) {
        int length = bytes.length();
        int from = buffer.position();
        buffer.position(from + LogFormat.RECORD_HEADER_BYTES);
        bytes.copyTo(buffer);
        LogFormat.writeRecordHeader(buffer, from, length, segmentId, syncedLength, promised);
    }

    /** Records that the log has stored this batch in the given segment. */
    void storedIn(long logSegment, boolean isLogSynced) {
        segment = logSegment;
        isSynced = isLogSynced;
    }

    /** Checks that the writes and promises may be acknowledged, unless the log has rejected them (invariant 1). */
    void checkStored(long minSegment) {
        if (fault == null) {
            Invariants.check(isSynced || !needsSync, "a write or promise would be acknowledged before its fsync");
            Invariants.check(
                    segment >= minSegment, "the commit log went back from segment %s to %s", minSegment, segment);
        }
    }

    public long segment() {
        return segment;
    }

    /** Returns why the log could not store this batch, or null if it was stored. */
    @Nullable
    StorageFault fault() {
        return fault;
    }

    /** Returns why the log did not store one of this batch's writes, or null if it was stored. */
    public @Nullable StorageFault faultOf(QueuedWrite write) {
        return isAllowed == null ? fault : faultOf(write.use());
    }

    /** Returns why the log did not store this batch's entries of one kind, or null if they were stored. */
    public @Nullable StorageFault faultOf(DiskSpace.Use use) {
        return fault == null && isAllowed != null && !isAllowed.test(use) ? StorageFault.DISK_FULL : fault;
    }

    public String faultDetail() {
        return faultDetail;
    }

    /** Returns whether this batch was stored without asking for an fsync, so that a periodic one must follow. */
    public boolean needsLaterSync() {
        return !needsSync && fault == null;
    }

    /** Registers a callback that runs once this batch, and so every earlier one, has been applied. */
    void whenApplied(Runnable callback) {
        appliedCallbacks.add(callback);
    }

    /** Reports the outcome of this batch to the callers of {@link #addVote} and {@link #promise}. */
    void completePromises() {
        for (QueuedVote vote : votes) {
            if (vote.callback != null) {
                vote.callback.accept(this);
            }
        }
        for (Consumer<PromiseOutcome> promise : promises) {
            promise.accept(
                    fault == null ? new PromiseOutcome.Recorded() : new PromiseOutcome.Refused(fault, faultDetail));
        }
    }

    /** Runs the callbacks of {@link #whenApplied}, and empties this batch for reuse. */
    void completeAndReset() {
        appliedCallbacks.forEach(Runnable::run);
        bytes.clear();
        writes.clear();
        votes.clear();
        voteBytes = 0;
        promises.clear();
        promised = 0;
        appliedCallbacks.clear();
        needsSync = false;
        isSynced = false;
        fault = null;
        isAllowed = null;
        faultDetail = "";
    }
}
