package io.murmur.quorum.replica;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Origin;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Memory of the writes that a replica has taken lately, so that it gives the same answer to the same write however often it is asked.
 *
 * <p>Say a write was held, seen, and overwritten since. Who sends it again must not learn that it has lost: it would be stamped anew, and bury
 * what has come after it. And say a greater cell came only after the write had begun: then the two were concurrent, and the write may
 * count as done before it and overwritten at once.
 *
 * <p>A ring of the last arrivals, chained by the key's hash. What a key holds only grows, so going back from the latest arrival, the first that
 * is below a write's version ends the search. It costs a write a few stores into arrays; it is chained and searched only for one that meets a
 * greater cell. It grows as far as a few seconds of arrivals need, and then forgets the oldest.
 */
final class RecentWrites {

    static final int LEAST = 1 << 10;
    static final int MOST = 1 << 17;
    static final int MAX_RESTAMPED = 1 << 13;

    /** No client goes on with a write for much longer by default. */
    private static final long WORTH_NANOS = Duration.ofSeconds(4).toNanos();

    /** How a cell came; in the low bits of its time. */
    private static final int WON = 1;
    /** It was a plain write, made of nothing, and counted. */
    private static final int PLAIN = 2;
    /** A greater ballot had been promised before it came. */
    private static final int UNSETTLED = 4;

    /** Its client had sent it before. So whatever comes with its version is the same write, also the first attempt when that is late. */
    private static final int AGAIN = 8;

    /** A copy, such as a read repair, that met a greater cell. Only {@link #arrivals} reports it. */
    private static final int SUPERSEDED_COPY = 16;

    private static final int FLAGS = WON | PLAIN | UNSETTLED | AGAIN | SUPERSEDED_COPY;

    /** The part of a version that this class stores. */
    record CellId(long timestamp, int nodeHash) {
        static CellId of(Version version) {
            return new CellId(version.timestamp(), version.node().hashCode());
        }
    }

    /**
     * The cells that have arrived for a key. A cell that arrived twice can be in both sets.
     *
     * @param plainWrites puts, deletes and clears, which do not depend on the previous value
     * @param others results of atomic operations, and copies from read repair, hints and anti-entropy
     */
    record Arrivals(Set<CellId> plainWrites, Set<CellId> others) {}

    /** What is known of a write that meets a greater cell. */
    sealed interface Past {
        /** It has counted here when it came, or would have had it come when it began. */
        record Counted(boolean isOvertaken) implements Past {}

        /** It was stamped anew. */
        record Restamped(Version version) implements Past {}

        /** The greater cell was there before. */
        record Lost() implements Past {}

        /** Nobody knows any more. */
        record Forgotten() implements Past {}
    }

    private static final Past COUNTED = new Past.Counted(false);
    private static final Past OVERTAKEN = new Past.Counted(true);
    private static final Past LOST = new Past.Lost();
    private static final Past FORGOTTEN = new Past.Forgotten();

    private record Name(Key key, Version origin) {}

    private final Clock clock;
    private final long maxDriftMillis;
    /** By the place in the ring. */
    private long[] keys = new long[LEAST];

    private long[] timestamps = new long[LEAST];
    private int[] nodes = new int[LEAST];
    private long[] times = new long[LEAST];
    /** The arrival before, of a key of the same hash. */
    private int[] previous = new int[LEAST];
    /** By hash, the latest arrival. */
    private int[] latest = new int[LEAST];

    /** Counts arrivals; where it wraps around, differences stay right. */
    private int next = 1;

    private int size;
    /** So many of the latest arrivals are in no chain yet. */
    private int unchained;

    private long sinceNanos;
    private final Map<Name, Version> restamped = new LinkedHashMap<>();
    /** Writes that have counted though they were never held, since a greater one had come after they began. */
    private final Set<Name> overtaken = new LinkedHashSet<>();
    /** Those of them that their clients had sent before: as {@link #AGAIN}. */
    private final Set<Name> overtakenAgain = new LinkedHashSet<>();

    private long forgottenTimestamp;

    /** @param storedTimestamp the greatest timestamp that the storage held when this replica started */
    RecentWrites(Clock clock, Duration maxClockDrift, long storedTimestamp) {
        this.forgottenTimestamp = storedTimestamp;
        this.clock = clock;
        this.maxDriftMillis = maxClockDrift.toMillis();
        this.sinceNanos = clock.monotonicNanos();
    }

    /**
     * A cell has been written, and is held.
     *
     * @param origin of a plain write; null for what was made of another cell, or may have been
     * @param isSettled whether no greater ballot had been promised when it came
     */
    void won(Key key, Version version, @Nullable Origin origin, boolean isSettled, long arrivedNanos) {
        int again = origin != null && origin.again() ? AGAIN : 0;
        add(key, version, WON | (isSettled ? 0 : UNSETTLED) | (origin == null ? 0 : PLAIN) | again, arrivedNanos);
        if (origin != null && !origin.version().equals(version)) {
            noteRestamped(new Name(key, origin.version()), version);
        }
    }

    /** A cell is on its way into the store other than by a write: whether it is held then is not said, nor what was before it. */
    void passing(Key key, Version version) {
        add(key, version, 0, clock.monotonicNanos());
    }

    /** Records a copy that met a greater cell. A read that repairs with this copy may still return it. */
    void supersededCopy(Key key, Version version, long arrivedNanos) {
        add(key, version, SUPERSEDED_COPY, arrivedNanos);
    }

    /** Returns the timestamp above which {@link #arrivals} is complete. */
    long forgottenTimestamp() {
        return forgottenTimestamp;
    }

    /**
     * Returns the arrivals for a key whose timestamp is at least {@code timestamp}.
     *
     * @param clearMark the key under which clears of the key's partition are written
     */
    Arrivals arrivals(Key key, Key clearMark, long timestamp) {
        Arrivals arrivals = new Arrivals(new HashSet<>(), new HashSet<>());
        collect(key, timestamp, arrivals.plainWrites(), arrivals.others());
        collect(clearMark, timestamp, arrivals.plainWrites(), arrivals.plainWrites());
        return arrivals;
    }

    private void collect(Key key, long timestamp, Set<CellId> plainWrites, Set<CellId> others) {
        long name = name(key);
        for (int number = latestOf(name); isKept(number); number = previous[number & (keys.length - 1)]) {
            int at = number & (keys.length - 1);
            if (keys[at] == name && timestamps[at] >= timestamp) {
                ((times[at] & PLAIN) != 0 ? plainWrites : others).add(new CellId(timestamps[at], nodes[at]));
            }
        }
    }

    private void noteRestamped(Name write, Version version) {
        restamped.remove(write);
        restamped.put(write, version);
        forgetOldest(restamped.keySet());
    }

    /** A late attempt of the same write cannot tell when it began, so it would be told otherwise. */
    private Past overtaken(Key key, Version version, Origin origin) {
        Set<Name> noted = origin.again() ? overtakenAgain : overtaken;
        noted.add(new Name(key, version));
        forgetOldest(noted);
        if (!origin.version().equals(version)) {
            noteRestamped(new Name(key, origin.version()), version);
        }
        return OVERTAKEN;
    }

    private static void forgetOldest(Set<Name> names) {
        if (names.size() > MAX_RESTAMPED) {
            Iterator<Name> oldest = names.iterator();
            oldest.next();
            oldest.remove();
        }
    }

    private void add(Key key, Version version, int flags, long arrivedNanos) {
        if (size == keys.length) {
            makeRoom(arrivedNanos);
        }
        int at = next & (keys.length - 1);
        keys[at] = name(key);
        timestamps[at] = version.timestamp();
        nodes[at] = version.node().hashCode();
        times[at] = (arrivedNanos & ~FLAGS) | flags;
        next++;
        size++;
        unchained = Math.min(unchained + 1, size);
    }

    /** Returns the latest arrival in the chain of a name. */
    private int latestOf(long name) {
        if (unchained == size) {
            // What is in there may be so old that its numbers have come round again.
            Arrays.fill(latest, next - size - 1);
        }
        for (; unchained > 0; unchained--) {
            int at = (next - unchained) & (keys.length - 1);
            int bucket = bucket(keys[at]);
            previous[at] = latest[bucket];
            latest[bucket] = next - unchained;
        }
        return latest[bucket(name)];
    }

    private void makeRoom(long nowNanos) {
        long oldest = times[(next - size) & (keys.length - 1)] & ~FLAGS;
        if (nowNanos - oldest < WORTH_NANOS && keys.length < MOST) {
            grow();
        } else {
            sinceNanos = oldest;
            forgottenTimestamp = Math.max(forgottenTimestamp, timestamps[(next - size) & (keys.length - 1)]);
            size--;
        }
    }

    private void grow() {
        int former = keys.length;
        long[] oldKeys = keys;
        long[] oldTimestamps = timestamps;
        int[] oldNodes = nodes;
        long[] oldTimes = times;
        keys = new long[2 * former];
        timestamps = new long[2 * former];
        nodes = new int[2 * former];
        times = new long[2 * former];
        previous = new int[2 * former];
        latest = new int[2 * former];
        for (int number = next - size; number != next; number++) {
            int from = number & (former - 1);
            int to = number & (2 * former - 1);
            keys[to] = oldKeys[from];
            timestamps[to] = oldTimestamps[from];
            nodes[to] = oldNodes[from];
            times[to] = oldTimes[from];
        }
        unchained = size;
    }

    /** Names of two keys differ, but for one pair in a few hundred billion. */
    private static long name(Key key) {
        return (long) key.hashCode() << 32 | (long) key.slot() << 16 | (key.bytes().length & 0xFFFF);
    }

    private int bucket(long name) {
        return (int) ((name * 0x9E3779B97F4A7C15L) >>> 40) & (keys.length - 1);
    }

    private boolean isKept(int number) {
        int age = next - number;
        return age > 0 && age <= size;
    }

    /** Whether a write has counted here, when it came first, though a greater ballot has been promised since. */
    boolean hasCounted(Key key, Version version) {
        long name = name(key);
        for (int number = latestOf(name); isKept(number); number = previous[number & (keys.length - 1)]) {
            int at = number & (keys.length - 1);
            if (isWriteOf(at, name) && isOf(at, version)) {
                return (times[at] & (WON | UNSETTLED)) == WON;
            }
        }
        return false;
    }

    private boolean isWriteOf(int at, long name) {
        return keys[at] == name && (times[at] & SUPERSEDED_COPY) == 0;
    }

    private boolean isOf(int at, Version version) {
        return timestamps[at] == version.timestamp()
                && nodes[at] == version.node().hashCode();
    }

    /**
     * What became of a write that now meets a greater cell.
     *
     * @param version that it has by now
     */
    Past past(Key key, Version version, Origin origin) {
        Version anew = origin.again() && !restamped.isEmpty() ? restamped.get(new Name(key, origin.version())) : null;
        if (anew != null && anew.isAfter(version)) {
            return new Past.Restamped(anew);
        }
        Name write = new Name(key, version);
        if (overtakenAgain.contains(write) || (origin.again() && overtaken.contains(write))) {
            return OVERTAKEN;
        }
        long name = name(key);
        boolean isOvertaken = false;
        boolean wasBefore = false;
        boolean isKnown = true;
        for (int number = latestOf(name); isKept(number); number = previous[number & (keys.length - 1)]) {
            int at = number & (keys.length - 1);
            if (!isWriteOf(at, name)) {
                continue;
            }
            long time = times[at];
            boolean hasWon = (time & WON) != 0;
            // One that comes for the first time is another write of this version: a node's clock was set back over a
            // restart.
            if (hasWon && (origin.again() || (time & AGAIN) != 0) && isOf(at, version)) {
                return (time & UNSETTLED) == 0 ? COUNTED : LOST;
            }
            if (Long.compareUnsigned(timestamps[at], version.timestamp()) >= 0) {
                // The last that is found so is the next in order, and the one that has overwritten it.
                isOvertaken = (time & (WON | PLAIN | UNSETTLED)) == (WON | PLAIN);
                wasBefore |= (time & ~FLAGS) - origin.sinceNanos() <= 0;
                isKnown &= hasWon;
            } else if (hasWon) {
                return isKnown && isOvertaken && !wasBefore ? overtaken(key, version, origin) : lost(isKnown, origin);
            }
        }
        if (!reachesBackTo(origin.version())) {
            return lost(false, origin);
        }
        return isKnown && isOvertaken && !wasBefore ? overtaken(key, version, origin) : lost(isKnown, origin);
    }

    private static Past lost(boolean isKnown, Origin origin) {
        return isKnown || !origin.again() ? LOST : FORGOTTEN;
    }

    /** Whether all that has come since this version was chosen is remembered, and all that was held before is below it. */
    private boolean reachesBackTo(Version version) {
        long millisAgo = (clock.monotonicNanos() - sinceNanos) / 1_000_000;
        return version.wallMillis() - maxDriftMillis > clock.wallMillis() - millisAgo;
    }

    /** Arrivals that are remembered. */
    int size() {
        return size;
    }
}
