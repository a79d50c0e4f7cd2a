package io.murmur.storage;

import io.murmur.cluster.Storage.PromiseOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.protocol.wire.WireWriter;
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
final class LogBatch {

    /** A write that waits. */
    record Waiting(Key key, Cell cell, Consumer<WriteOutcome> then) {}

    /** Of memory, about: nothing of it is in the log but the greatest. */
    private static final int BYTES_OF_A_PROMISE = 64;

    /** Whose batch it is. */
    final int shard;

    final WireWriter bytes = WireWriter.sharing();
    final List<Waiting> writes = new ArrayList<>();
    /** Who waits for the promises. */
    final List<Consumer<PromiseOutcome>> promises = new ArrayList<>();
    /** To be run once these writes, and so all before them, have taken effect. */
    final List<Runnable> settled = new ArrayList<>();

    boolean needsSync;

    /** The greatest timestamp promised, or 0. */
    long promised;

    /** Set by the log: the segment that holds this batch. */
    long segment;

    /** Set by the log when it could not keep the batch. */
    @Nullable
    StorageFault fault;

    String faultDetail = "";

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
        promised = SsTable.greater(promised, timestamp);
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

    void clear() {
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
