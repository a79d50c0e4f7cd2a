package io.murmur.storage.log;

import io.murmur.cluster.Storage.PromiseOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.Timestamps;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The writes and promises of one shard that become durable together. Filled by the shard's thread, then handed to the log's, then back; never in the
 * hands of two at once.
 */
public final class LogBatch {

    /** A write that waits. */
    public record Waiting(Key key, Cell cell, Consumer<WriteOutcome> then) {}

    /** Of memory, about: nothing of it is in the log but the greatest. */
    private static final int BYTES_OF_A_PROMISE = 64;

    /** Whose batch it is. */
    private final int shard;

    private final WireWriter bytes = WireWriter.sharing();
    private final List<Waiting> writes = new ArrayList<>();
    /** Who waits for the promises. */
    private final List<Consumer<PromiseOutcome>> promises = new ArrayList<>();
    /** To be run once these writes, and so all before them, have taken effect. */
    private final List<Runnable> settled = new ArrayList<>();

    private boolean needsSync;

    /** The greatest timestamp promised, or 0. */
    private long promised;

    /** Set by the log: the segment that holds this batch. */
    private long segment;

    /** Set by the log when it could not keep the batch. */
    private @Nullable StorageFault fault;

    private String faultDetail = "";

    /** Those of the first writes. They are noted only when a read asks, and on the shard's thread, whoever has the batch. */
    private final Set<Key> keys = new HashSet<>();

    private int notedWrites;

    LogBatch(int shard) {
        this.shard = shard;
    }

    void add(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
        LogFormat.writeEntry(bytes, key, cell);
        writes.add(new Waiting(key, cell, then));
        needsSync |= durability == Durability.FSYNC;
    }

    /** Returns whether a write of a key has yet to have its effect. On the shard's thread, at any time: the log does not look at {@link #writes}. */
    boolean has(Key key) {
        for (; notedWrites < writes.size(); notedWrites++) {
            keys.add(writes.get(notedWrites).key());
        }
        return !keys.isEmpty() && keys.contains(key);
    }

    /** Its writes have had their effect: no read is to wait for them. */
    void forgetKeys() {
        keys.clear();
        notedWrites = writes.size();
    }

    void promise(long timestamp, Consumer<PromiseOutcome> then) {
        promised = Timestamps.max(promised, timestamp);
        promises.add(then);
        needsSync = true;
    }

    /** What those that wait take, about, without their long values. */
    int shortBytes() {
        return bytes.size() + promises.size() * BYTES_OF_A_PROMISE;
    }

    /** What those that wait take, about. */
    int weightBytes() {
        return bytes.length() + promises.size() * BYTES_OF_A_PROMISE;
    }

    boolean isEmpty() {
        return writes.isEmpty() && promises.isEmpty();
    }

    void fail(StorageFault why, String detail) {
        fault = why;
        faultDetail = detail;
    }

    public int shard() {
        return shard;
    }

    /** Returns the writes in the order in which they were added. */
    public List<Waiting> writes() {
        return writes;
    }

    boolean needsSync() {
        return needsSync;
    }

    /** Returns the greatest timestamp promised in this batch, or 0. */
    long promised() {
        return promised;
    }

    /** Returns the size of this batch's log record, header included. */
    int recordBytes() {
        return LogFormat.RECORD_HEADER_BYTES + bytes.length();
    }

    /** Appends this batch to the buffer as one log record. */
    void writeRecord(ByteBuffer buffer, long intoSegment, long syncedLength) {
        int length = bytes.length();
        int from = buffer.position();
        buffer.position(from + LogFormat.RECORD_HEADER_BYTES);
        bytes.copyTo(buffer);
        LogFormat.writeRecordHeader(buffer, from, length, intoSegment, syncedLength, promised);
    }

    /** Records that the log has stored this batch in the given segment. */
    void storedIn(long logSegment) {
        segment = logSegment;
    }

    public long segment() {
        return segment;
    }

    /** Returns why the log could not store this batch, or null if it was stored. */
    public @Nullable StorageFault fault() {
        return fault;
    }

    public String faultDetail() {
        return faultDetail;
    }

    /** Returns whether this batch was stored without asking for an fsync, so that a periodic one must follow. */
    public boolean needsLaterSync() {
        return !needsSync && fault == null;
    }

    /** Registers a callback that runs once this batch, and so every earlier one, has been applied. */
    void whenSettled(Runnable callback) {
        settled.add(callback);
    }

    /** Reports the outcome of this batch to the callers of {@link #promise}. */
    void answerPromises() {
        for (Consumer<PromiseOutcome> promise : promises) {
            promise.accept(fault == null ? new PromiseOutcome.Kept() : new PromiseOutcome.Refused(fault, faultDetail));
        }
    }

    /** Runs the callbacks of {@link #whenSettled}, and empties this batch for reuse. */
    void settle() {
        settled.forEach(Runnable::run);
        bytes.clear();
        writes.clear();
        notedWrites = 0;
        promises.clear();
        promised = 0;
        settled.clear();
        needsSync = false;
        fault = null;
        faultDetail = "";
    }
}
