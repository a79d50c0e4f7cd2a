package io.murmur.datatypes.page;

import com.google.common.collect.Iterables;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.spi.atomic.TransactionFunction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The keys that one run (call) of a {@link Task} has used, and the run's buffered writes. Not thread-safe. */
public final class TransactionRun {
    private static final Usage UNUSED = new Usage(null, null, true);

    /** Estimated heap size of the state of one key, without its bytes. */
    private static final int KEY_OVERHEAD_BYTES = 256;

    private final MemoryQuota.Account memory;
    private final Function<Key, Cell> reader;
    private final Predicate<Key> isCommitted;
    private final long wallMillis;
    private final boolean isOnWorker;
    private final Map<Key, Usage> used = new LinkedHashMap<>();
    private Predicate<List<Key>> locker = keys -> false;
    private long writtenBytes;

    /** The state of each key before the innermost {@link #undoIfPagesAreMissing} wrote it. */
    private @Nullable Map<Key, Usage> undo;

    /**
     * The function of a transaction. It must have no side effects, because it may run several times, on any thread, and
     * on values that turn out to be inconsistent.
     *
     * @param <R> the type of the result returned to the caller
     */
    @FunctionalInterface
    public interface Task<R> {
        /** Runs the function once. Its writes commit if it returns; for an exception, see {@link RunResult#of}. */
        R run(TransactionRun run);

        /** See {@link TransactionFunction#isInteractive}. */
        default boolean isInteractive() {
            return false;
        }

        /** See {@link TransactionFunction#isBlind}. */
        default boolean isBlind() {
            return false;
        }
    }

    private record Usage(@Nullable Cell read, @Nullable Cell written, boolean keepsTags) {
        int writtenBytes() {
            return written instanceof Cell.Live live ? live.value().length() : 0;
        }
    }

    /**
     * Starts a run.
     *
     * @param reader returns the {@linkplain Cell#valueOrTombstone value or tombstone} of a key before this run
     * @param isCommitted tests whether the cell that {@code reader} returns for a key is known to be committed, rather
     *     than written by an earlier request of the same batch
     */
    public TransactionRun(
            Function<Key, Cell> reader,
            Predicate<Key> isCommitted,
            long wallMillis,
            boolean isOnWorker,
            MemoryQuota.Account memory) {
        this.memory = memory;
        this.reader = reader;
        this.isCommitted = isCommitted;
        this.wallMillis = wallMillis;
        this.isOnWorker = isOnWorker;
    }

    /** Sets the implementation of {@link #lock}. */
    void setLocker(Predicate<List<Key>> implementation) {
        locker = implementation;
    }

    /**
     * Locks keys that this run is about to use, so that their values need no guess. Blocks, or ends the run and repeats
     * it. Only for an {@linkplain Task#isInteractive interactive} task on a worker thread.
     *
     * @return whether any key was neither locked nor in use
     */
    public boolean lock(List<Key> keys) {
        return locker.test(keys.stream().filter(key -> !used.containsKey(key)).toList());
    }

    /** Returns the time of this run in milliseconds since the Unix epoch, from which TTLs are counted. */
    public long wallMillis() {
        return wallMillis;
    }

    /** Returns whether this run is on a worker thread, where it may be slow and may block. */
    public boolean isOnWorker() {
        return isOnWorker;
    }

    /** Returns the value or tombstone of a key, including the writes of this run. */
    public Cell get(Key key) {
        Cell written = written(key);
        return written != null ? written : original(key);
    }

    /** Returns the value or tombstone that a key had before this run. */
    public Cell original(Key key) {
        Usage usage = used.getOrDefault(key, UNUSED);
        Cell cell = usage.read;
        if (cell == null) {
            cell = reader.apply(key);
            set(key, new Usage(cell, usage.written, usage.keepsTags));
        }
        return cell;
    }

    /** Returns the cell that this run has read from a key, or null if it has not read the key. */
    @Nullable
    Cell read(Key key) {
        return used.getOrDefault(key, UNUSED).read;
    }

    /**
     * Returns the version of a key's value, or null if this run or its batch may have written the value. Every later
     * change has a higher version. Call it only during the run.
     */
    public @Nullable Version committedVersion(Key key) {
        return written(key) == null && isCommitted.test(key) ? original(key).version() : null;
    }

    /** Returns the cell that this run has written to a key, or null if there is none. */
    public @Nullable Cell written(Key key) {
        return used.getOrDefault(key, UNUSED).written;
    }

    /** Stores a value, or deletes the key if {@code cell} is a tombstone. The cell's version is ignored. */
    public void put(Key key, Cell cell) {
        put(key, cell, true);
    }

    /**
     * Like {@link #put(Key, Cell)}.
     *
     * @param keepsTags false if the value replaces the entry as a plain write does, which drops its tags
     */
    public void put(Key key, Cell cell, boolean keepsTags) {
        Usage before = used.getOrDefault(key, UNUSED);
        if (undo != null) {
            undo.putIfAbsent(key, before);
        }
        Cell.Live live = Cell.visible(cell, wallMillis);
        boolean canHaveTags =
                live != null && !live.value().isCollection() && !live.value().isPaged();
        set(key, new Usage(before.read, cell, before.keepsTags && keepsTags && canHaveTags));
    }

    /** Returns false if any write of this run has dropped the key's tags, even if another write has followed. */
    boolean keepsTags(Key key) {
        return used.getOrDefault(key, UNUSED).keepsTags;
    }

    private void set(Key key, Usage usage) {
        Usage before = used.put(key, usage);
        long addedBytes = (long) usage.writtenBytes() - (before == null ? 0 : before.writtenBytes());
        writtenBytes += addedBytes;
        if (used.size() > TransactionFunction.MAX_KEYS) {
            throw tooLarge("access at most " + TransactionFunction.MAX_KEYS + " keys");
        }
        checkWrittenBytes(writtenBytes);
        reserve(addedBytes + (before == null ? KEY_OVERHEAD_BYTES + key.bytes().length : 0));
    }

    /**
     * Counts memory that this run holds, or releases it if the number is negative. Fails the whole run if the node
     * lacks the memory. The keys and the written values are already counted.
     */
    public void reserve(long bytes) {
        Failure failure = bytes == 0 ? null : memory.add(bytes);
        if (failure != null) {
            throw new PageException(failure);
        }
    }

    /** Returns the most that this run can {@link #reserve}. */
    public long maxMemoryBytes() {
        return memory.maxBytes();
    }

    /** Fails the current run if {@code bytes} exceeds the limit on the writes of a transaction. */
    public static void checkWrittenBytes(long bytes) {
        if (bytes > TransactionFunction.MAX_WRITTEN_BYTES) {
            throw tooLarge("write at most " + Units.bytes(TransactionFunction.MAX_WRITTEN_BYTES));
        }
    }

    private static PageException tooLarge(String limit) {
        return new PageException(new Failure.BadRequest(
                "a transaction or script can " + limit + "; it had no effect, so split it into smaller steps"));
    }

    /** Returns a live view of the keys that this run has read or written, in order of first use. */
    public Set<Key> keys() {
        return Collections.unmodifiableSet(used.keySet());
    }

    /** Returns the keys that this run has written. */
    public List<Key> writtenKeys() {
        List<Key> keys = new ArrayList<>(used.size());
        used.forEach((key, usage) -> {
            if (usage.written != null) {
                keys.add(key);
            }
        });
        return keys;
    }

    /** Returns whether this run has written the root of a paged value. */
    boolean hasPagedWrite() {
        return Iterables.any(
                used.values(),
                usage -> usage.written instanceof Cell.Live live && live.value().isPaged());
    }

    /** Undoes all writes. */
    public void discardWrites() {
        used.replaceAll((key, usage) -> new Usage(usage.read, null, true));
        writtenBytes = 0;
    }

    /** Runs a part of the function, and undoes only the writes of that part if it throws {@link MissingPages}. */
    public <T> T undoIfPagesAreMissing(Supplier<T> part) {
        Map<Key, Usage> outer = undo;
        Map<Key, Usage> saved = new HashMap<>();
        undo = saved;
        try {
            return part.get();
        } catch (MissingPages e) {
            saved.forEach((key, before) -> {
                set(key, new Usage(read(key), before.written, before.keepsTags));
                used.remove(key, UNUSED);
            });
            throw e;
        } finally {
            undo = outer;
            if (outer != null) {
                saved.forEach(outer::putIfAbsent);
            }
        }
    }
}
