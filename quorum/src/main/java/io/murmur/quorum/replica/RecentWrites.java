package io.murmur.quorum.replica;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records a replica's recent writes, so that a retried write gets the same reply as its first attempt.
 *
 * <p>If a write was stored, read and then overwritten, its retry must not be reported as superseded: it would be
 * restamped and overwrite the later value. Likewise, if a newer cell arrived only after the write started, the two were
 * concurrent, and the write can count as applied and immediately overwritten.
 *
 * <p>Arrivals are stored in a ring buffer, chained by key hash. A key's version only increases, so a backward search
 * stops at the first arrival below the write's version. Recording costs a few array stores; chains are built lazily for
 * searches. The buffer grows to hold a few seconds of arrivals, and then overwrites the oldest.
 */
final class RecentWrites {

    static final int MIN_CAPACITY = 1 << 10;
    static final int MAX_CAPACITY = 1 << 17;
    static final int MAX_OVERTAKEN = 1 << 13;

    /** Target retention time. By default, no client retries a write for much longer. */
    private static final long RETENTION_NANOS = Duration.ofSeconds(4).toNanos();

    /** Flag: the cell became the key's current cell. Flags occupy the low bits of the arrival time. */
    private static final int STORED = 1;
    /** Flag: the cell is a plain write, which does not depend on the previous value. */
    private static final int PLAIN = 2;
    /** Flag: the cell counts towards no majority, because it arrived after a higher promise or was a superseded copy. */
    private static final int UNSETTLED = 4;

    /** Flag: the write was a retry, so any arrival with its version, even a late first attempt, is the same write. */
    private static final int RETRY = 8;

    /** Flag: the cell met a newer cell. Only {@link #arrivals} reports it. */
    private static final int OUTDATED = 16;

    /** Flag: a {@linkplain #recordDirectWrite direct write} became the key's current cell, and is settled. */
    private static final int COPIED = 32;

    private static final int FLAGS = STORED | PLAIN | UNSETTLED | RETRY | OUTDATED | COPIED;

    /**
     * The cells that have arrived for a key. A cell that arrived twice can be in both sets.
     *
     * @param plainWrites puts, deletes and clears, which do not depend on the previous value
     * @param others results of atomic operations, and copies from read repair, hints and anti-entropy
     * @param counted the cells in {@code others} for which this replica may have counted towards a majority
     * @param settled the cells in {@code counted} that were stored before any higher ballot was promised
     */
    record Arrivals(Set<CellId> plainWrites, Set<CellId> others, Set<CellId> counted, Set<CellId> settled) {}

    /** Whether a write can be acknowledged although the replica already has a newer cell. */
    enum WriteStatus {
        /** The write was acknowledged earlier, or would have been had it arrived when it started. */
        ACKNOWLEDGED,
        /** The newer cell takes precedence, so the write cannot be acknowledged. */
        SUPERSEDED,
        /** The recorded history is insufficient to decide. */
        UNKNOWN
    }

    /** Identifies a write without retaining its key, which may be long. */
    private record WriteId(long keyHash, Version version) {
        WriteId(Key key, Version version) {
            this(KeyHash.of(key), version);
        }
    }

    private final Clock clock;
    private final long maxDriftMillis;
    /** Key fingerprints. This and the following parallel arrays form the ring buffer. */
    private long[] keys = new long[MIN_CAPACITY];

    private long[] timestamps = new long[MIN_CAPACITY];
    private int[] nodes = new int[MIN_CAPACITY];
    private long[] times = new long[MIN_CAPACITY];
    /** The sequence number of the previous arrival in the same hash bucket. */
    private int[] previous = new int[MIN_CAPACITY];
    /** The sequence number of the latest arrival in each hash bucket. */
    private int[] latest = new int[MIN_CAPACITY];

    /** The next sequence number. Overflow is harmless, because only differences are compared. */
    private int next = 1;

    private int size;
    /** The number of recent arrivals not yet linked into a hash chain. */
    private int unchained;

    private long sinceNanos;

    /** Writes that were acknowledged without being stored, because a concurrent write overtook them. */
    private final SequencedSet<WriteId> overtaken = new LinkedHashSet<>();
    /** Overtaken writes that were retries; see {@link #RETRY}. */
    private final SequencedSet<WriteId> overtakenRetries = new LinkedHashSet<>();

    /**
     * The {@linkplain #track tracked} writes, oldest first. A finished write stays until all earlier ones have
     * finished.
     */
    private final Queue<TrackedWrite> unfinished = new ArrayDeque<>();

    private long forgottenTimestamp;

    /**
     * Creates an empty write history.
     *
     * @param storedTimestamp the greatest timestamp that the storage held when this replica started
     */
    RecentWrites(Clock clock, Duration maxClockDrift, long storedTimestamp) {
        this.forgottenTimestamp = storedTimestamp;
        this.clock = clock;
        this.maxDriftMillis = maxClockDrift.toMillis();
        this.sinceNanos = clock.monotonicNanos();
    }

    /**
     * Records a cell that became the key's current cell.
     *
     * @param origin the origin of a plain write, or null if the cell may be derived from another cell
     * @param isSettled whether no higher ballot had been promised when the cell arrived
     */
    void recordStored(Key key, Version version, @Nullable IdempotencyKey origin, boolean isSettled, long arrivedNanos) {
        int retryFlag = origin != null && origin.isRetry() ? RETRY : 0;
        add(
                key,
                version,
                STORED | (isSettled ? 0 : UNSETTLED) | (origin == null ? 0 : PLAIN) | retryFlag,
                arrivedNanos);
    }

    /**
     * Records a cell that is stored without a write request, as in anti-entropy. Its source may have seen writes that
     * this history lacks, so {@link #statusOf} draws no conclusion from it.
     */
    void recordDirectWrite(Key key, Cell cell) {
        add(key, cell.version(), cell.isUnsettled() ? UNSETTLED : 0, clock.monotonicNanos());
    }

    /**
     * Records whether reads could count a direct write towards a majority. Without this, the outcome of a proposal that
     * anti-entropy has copied would be unknown after the next plain write or clear.
     */
    void onDirectWriteEnded(Key key, Cell cell, WriteOutcome outcome) {
        if (cell.isUnsettled() || !(outcome instanceof WriteOutcome.Stored held) || held.mayHaveBeenVisible()) {
            return;
        }
        long fingerprint = fingerprint(key);
        for (int sequence = latestOf(fingerprint);
                isRetained(sequence);
                sequence = previous[sequence & (keys.length - 1)]) {
            int at = sequence & (keys.length - 1);
            if (keys[at] == fingerprint && (times[at] & FLAGS) == 0 && hasVersion(at, cell.version())) {
                times[at] |= Cell.compare(held.cell(), cell) == 0 ? COPIED : UNSETTLED;
                return;
            }
        }
    }

    /**
     * Records a cell that was older than the stored cell. A read that sent it as a repair may still return it, and it
     * may be an ancestor of the stored cell.
     *
     * @param isPlain whether the cell is a plain write, rather than a copy from another replica
     * @param mayCount false if neither the reply nor a read can have counted the cell towards a majority
     */
    void recordSuperseded(Key key, Version version, boolean isPlain, boolean mayCount, long arrivedNanos) {
        add(key, version, OUTDATED | (isPlain ? PLAIN : 0) | (mayCount ? 0 : UNSETTLED), arrivedNanos);
    }

    /**
     * Tracks the write of a proposal or a copy, which reads may see before the storage reports its outcome.
     *
     * @param cell the cell as it is passed to the storage; an unsettled cell counts towards no majority
     * @return the callback to pass to the storage instead of {@code callback}
     */
    Consumer<WriteOutcome> track(Key key, Cell cell, Consumer<WriteOutcome> callback) {
        TrackedWrite write = new TrackedWrite(key, cell, callback);
        unfinished.add(write);
        return write;
    }

    private final class TrackedWrite implements Consumer<WriteOutcome> {
        private final Key key;
        private final Version version;
        private final boolean mayCount;
        /** Null once the write has finished. */
        private @Nullable Consumer<WriteOutcome> callback;

        TrackedWrite(Key key, Cell cell, Consumer<WriteOutcome> callback) {
            this.key = key;
            this.version = cell.version();
            this.mayCount = !cell.isUnsettled();
            this.callback = callback;
        }

        @Override
        public void accept(WriteOutcome outcome) {
            Consumer<WriteOutcome> onDone = Objects.requireNonNull(callback);
            callback = null;
            while (!unfinished.isEmpty() && unfinished.element().callback == null) {
                unfinished.remove();
            }
            boolean mayHaveBeenRead = switch (outcome) {
                case WriteOutcome.Stored stored -> stored.mayHaveBeenVisible();
                case WriteOutcome.Refused refused -> refused.fault() != StorageFault.OVERLOADED;
            };
            if (mayHaveBeenRead) {
                recordSuperseded(key, version, false, mayCount, clock.monotonicNanos());
            }
            onDone.accept(outcome);
        }
    }

    /** Returns the highest timestamp of any cell that may be missing from this history. */
    long forgottenTimestamp() {
        return forgottenTimestamp;
    }

    /**
     * Returns the cells received for a key whose timestamp is at least {@code timestamp}.
     *
     * @param rangeTombstone the key under which clears of the key's partition are written
     */
    Arrivals arrivals(Key key, Key rangeTombstone, long timestamp) {
        Arrivals arrivals = new Arrivals(new HashSet<>(), new HashSet<>(), new TreeSet<>(), new HashSet<>());
        collect(key, timestamp, 0, arrivals);
        collect(rangeTombstone, timestamp, PLAIN, arrivals);
        for (TrackedWrite write : unfinished) {
            if (write.callback != null && write.version.timestamp() >= timestamp && write.key.equals(key)) {
                arrivals.others().add(CellId.of(write.version));
                if (write.mayCount) {
                    arrivals.counted().add(CellId.of(write.version));
                }
            }
        }
        return arrivals;
    }

    private void collect(Key key, long timestamp, int impliedFlags, Arrivals arrivals) {
        long fingerprint = fingerprint(key);
        for (int sequence = latestOf(fingerprint);
                isRetained(sequence);
                sequence = previous[sequence & (keys.length - 1)]) {
            int at = sequence & (keys.length - 1);
            if (keys[at] == fingerprint && timestamps[at] >= timestamp) {
                CellId cell = new CellId(timestamps[at], nodes[at]);
                long flags = times[at] | impliedFlags;
                ((flags & PLAIN) != 0 ? arrivals.plainWrites() : arrivals.others()).add(cell);
                if ((flags & (PLAIN | UNSETTLED)) == 0) {
                    arrivals.counted().add(cell);
                    if ((flags & (STORED | COPIED)) != 0) {
                        arrivals.settled().add(cell);
                    }
                }
            }
        }
    }

    /**
     * Records that a write counts as applied and immediately overwritten by a concurrent write. A delayed attempt of
     * the same write has no accurate start time, and would otherwise get a different reply.
     */
    private WriteStatus overtaken(Key key, Version version, IdempotencyKey origin) {
        SequencedSet<WriteId> writes = origin.isRetry() ? overtakenRetries : overtaken;
        writes.add(new WriteId(key, version));
        if (writes.size() > MAX_OVERTAKEN) {
            writes.removeFirst();
        }
        return WriteStatus.ACKNOWLEDGED;
    }

    private void add(Key key, Version version, int flags, long arrivedNanos) {
        if (size == keys.length) {
            growOrEvict(arrivedNanos);
        }
        int at = next & (keys.length - 1);
        keys[at] = fingerprint(key);
        timestamps[at] = version.timestamp();
        nodes[at] = version.node().hashCode();
        times[at] = (arrivedNanos & ~FLAGS) | flags;
        next++;
        size++;
        unchained = Math.min(unchained + 1, size);
    }

    /** Updates the hash chains, and returns the sequence number of the latest arrival in a fingerprint's bucket. */
    private int latestOf(long fingerprint) {
        if (unchained == size) {
            // Reset the buckets: their sequence numbers may be old enough to have wrapped around.
            Arrays.fill(latest, next - size - 1);
        }
        for (; unchained > 0; unchained--) {
            int at = (next - unchained) & (keys.length - 1);
            int bucket = bucket(keys[at]);
            previous[at] = latest[bucket];
            latest[bucket] = next - unchained;
        }
        return latest[bucket(fingerprint)];
    }

    private void growOrEvict(long nowNanos) {
        long oldest = times[(next - size) & (keys.length - 1)] & ~FLAGS;
        if (nowNanos - oldest < RETENTION_NANOS && keys.length < MAX_CAPACITY) {
            grow();
        } else {
            sinceNanos += Math.max(0, oldest - sinceNanos);
            forgottenTimestamp = Math.max(forgottenTimestamp, timestamps[(next - size) & (keys.length - 1)]);
            size--;
        }
    }

    private void grow() {
        int oldCapacity = keys.length;
        long[] oldKeys = keys;
        long[] oldTimestamps = timestamps;
        int[] oldNodes = nodes;
        long[] oldTimes = times;
        keys = new long[2 * oldCapacity];
        timestamps = new long[2 * oldCapacity];
        nodes = new int[2 * oldCapacity];
        times = new long[2 * oldCapacity];
        previous = new int[2 * oldCapacity];
        latest = new int[2 * oldCapacity];
        for (int sequence = next - size; sequence != next; sequence++) {
            int from = sequence & (oldCapacity - 1);
            int to = sequence & (2 * oldCapacity - 1);
            keys[to] = oldKeys[from];
            timestamps[to] = oldTimestamps[from];
            nodes[to] = oldNodes[from];
            times[to] = oldTimes[from];
        }
        unchained = size;
    }

    /** Returns a key's fingerprint. About one pair of keys in a few hundred billion collides. */
    private static long fingerprint(Key key) {
        return (long) key.hashCode() << 32 | (long) key.slot() << 16 | (key.bytes().length & 0xFFFF);
    }

    private int bucket(long fingerprint) {
        return (int) ((fingerprint * 0x9E3779B97F4A7C15L) >>> 40) & (keys.length - 1);
    }

    private boolean isRetained(int sequence) {
        int age = next - sequence;
        return age > 0 && age <= size;
    }

    /** Returns whether this replica has already acknowledged a write, even if it has promised a higher ballot since. */
    boolean wasAcknowledged(Key key, Version version) {
        long fingerprint = fingerprint(key);
        for (int sequence = latestOf(fingerprint);
                isRetained(sequence);
                sequence = previous[sequence & (keys.length - 1)]) {
            int at = sequence & (keys.length - 1);
            if (isWriteOf(at, fingerprint) && hasVersion(at, version)) {
                return (times[at] & (STORED | UNSETTLED)) == STORED;
            }
        }
        return false;
    }

    private boolean isWriteOf(int at, long fingerprint) {
        return keys[at] == fingerprint && (times[at] & OUTDATED) == 0;
    }

    private boolean hasVersion(int at, Version version) {
        return timestamps[at] == version.timestamp()
                && nodes[at] == version.node().hashCode();
    }

    /**
     * Determines whether a write that is older than the stored cell can still be acknowledged, for example because an
     * earlier attempt was.
     *
     * @param version the write's current version, after any restamp
     * @param mayBeUnsettled whether an atomic operation may have missed the write, so that only an earlier
     *     acknowledgement counts
     */
    WriteStatus statusOf(Key key, Version version, IdempotencyKey origin, boolean mayBeUnsettled) {
        WriteId write = new WriteId(key, version);
        if (overtakenRetries.contains(write) || (origin.isRetry() && overtaken.contains(write))) {
            return WriteStatus.ACKNOWLEDGED;
        }
        long fingerprint = fingerprint(key);
        boolean isOvertaken = false;
        boolean wasBefore = false;
        boolean isKnown = true;
        for (int sequence = latestOf(fingerprint);
                isRetained(sequence);
                sequence = previous[sequence & (keys.length - 1)]) {
            int at = sequence & (keys.length - 1);
            if (!isWriteOf(at, fingerprint)) {
                continue;
            }
            long time = times[at];
            boolean wasStored = (time & STORED) != 0;
            // Without a retry, an equal version is a different write: a node's clock went back across a restart.
            if (wasStored && (origin.isRetry() || (time & RETRY) != 0) && hasVersion(at, version)) {
                return (time & UNSETTLED) == 0 ? WriteStatus.ACKNOWLEDGED : WriteStatus.SUPERSEDED;
            }
            if (Long.compareUnsigned(timestamps[at], version.timestamp()) >= 0) {
                // The last match of this backward search is the write's direct successor, which overwrote it.
                isOvertaken = !mayBeUnsettled && (time & (STORED | PLAIN | UNSETTLED)) == (STORED | PLAIN);
                wasBefore |= (time & ~FLAGS) - origin.sinceNanos() <= 0;
                isKnown &= wasStored;
            } else if (wasStored) {
                return isKnown && isOvertaken && !wasBefore
                        ? overtaken(key, version, origin)
                        : supersededOrUnknown(isKnown, origin);
            }
        }
        if (!reachesBackTo(origin.version())) {
            return supersededOrUnknown(false, origin);
        }
        return isKnown && isOvertaken && !wasBefore
                ? overtaken(key, version, origin)
                : supersededOrUnknown(isKnown, origin);
    }

    private static WriteStatus supersededOrUnknown(boolean isKnown, IdempotencyKey origin) {
        return isKnown || !origin.isRetry() ? WriteStatus.SUPERSEDED : WriteStatus.UNKNOWN;
    }

    /**
     * Returns whether the buffer has every arrival since {@code version} was issued, and all earlier cells are below
     * it.
     */
    private boolean reachesBackTo(Version version) {
        long millisAgo = (clock.monotonicNanos() - sinceNanos) / 1_000_000;
        return version.wallMillis() - maxDriftMillis > clock.wallMillis() - millisAgo;
    }

    /** Returns the number of recorded arrivals. */
    int size() {
        return size;
    }
}
