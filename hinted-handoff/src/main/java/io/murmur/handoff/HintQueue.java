package io.murmur.handoff;

import io.murmur.model.Counters;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of the stored hints for one target, holding only the newest hint per key. A hint is either waiting or in
 * flight. While one is in flight, a newer hint for the same key can be waiting.
 */
final class HintQueue {

    private final HintUsage usage;
    private final Counters<HintCounter> counters;
    private final Consumer<HintSegment> onReleased;
    private final Consumer<Hint> onDiscarded;
    private final LinkedHashMap<Key, Hint> waiting = new LinkedHashMap<>();
    private final Map<Key, Hint> inFlight = new HashMap<>();
    private long bytes;
    private long minEpoch = Long.MAX_VALUE;

    /** How a cell compares with the queued hint for its key. */
    enum Comparison {
        NEWER,
        /** The same cell or a newer one is queued. */
        COVERED,
        /** A different cell with the same version is queued. */
        AMBIGUOUS
    }

    /**
     * Creates an empty queue.
     *
     * @param onReleased called with the segment of each released hint
     * @param onDiscarded called for a hint that this process will not deliver, although no queued hint supersedes it
     */
    HintQueue(
            HintUsage usage,
            Counters<HintCounter> counters,
            Consumer<HintSegment> onReleased,
            Consumer<Hint> onDiscarded) {
        this.usage = usage;
        this.counters = counters;
        this.onReleased = onReleased;
        this.onDiscarded = onDiscarded;
    }

    int size() {
        return waiting.size() + inFlight.size();
    }

    int waiting() {
        return waiting.size();
    }

    int inFlight() {
        return inFlight.size();
    }

    /** Returns the total record size of the queued hints. */
    long bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    Comparison comparison(Key key, Version version, int cellHash) {
        Comparison amongWaiting = comparison(waiting.get(key), version, cellHash);
        return amongWaiting == Comparison.NEWER ? comparison(inFlight.get(key), version, cellHash) : amongWaiting;
    }

    private static Comparison comparison(@Nullable Hint queued, Version version, int cellHash) {
        return queued == null ? Comparison.NEWER : queued.compare(version, cellHash);
    }

    /** Adds a stored hint, keeping the newer of two for the same key. Returns how it compared with the queued hint. */
    Comparison add(Hint hint) {
        Comparison comparison = comparison(hint.key(), hint.version(), hint.cellHash());
        Hint previous = waiting.get(hint.key());
        if (!hint.isDurable() && comparison != Comparison.COVERED && previous != null) {
            // The hint may have been acknowledged. Its file is pinned, so the next startup finds it again.
            reportIfNotCovered(hint, previous);
            return Comparison.COVERED;
        }
        retain(hint);
        minEpoch = Math.min(minEpoch, hint.epoch());
        if (comparison != Comparison.NEWER) {
            counters.increment(HintCounter.SUPERSEDED);
            if (comparison == Comparison.AMBIGUOUS) {
                onDiscarded.accept(hint);
            }
            release(hint);
            return comparison;
        }
        if (previous != null) {
            waiting.remove(hint.key());
            supersede(previous, hint);
        }
        waiting.put(hint.key(), hint);
        return comparison;
    }

    /**
     * Returns the lowest epoch among the hints added since the last call, or {@code Long.MAX_VALUE} if there are none.
     */
    long takeMinEpoch() {
        long min = minEpoch;
        minEpoch = Long.MAX_VALUE;
        return min;
    }

    /** Returns the first waiting hint, or null if there is none. */
    @Nullable
    Hint first() {
        return waiting.isEmpty() ? null : waiting.firstEntry().getValue();
    }

    /** Moves the first waiting hint to the back of the queue. */
    void rotate() {
        Map.Entry<Key, Hint> first = waiting.pollFirstEntry();
        if (first != null) {
            waiting.put(first.getKey(), first.getValue());
        }
    }

    /** Marks the first hint as in flight. Batches never overlap, so each key has at most one hint in flight. */
    void markInFlight(Hint first) {
        waiting.remove(first.key());
        inFlight.put(first.key(), first);
    }

    /** Returns an in-flight hint to the front or back of the queue, unless a later hint has superseded it. */
    void requeue(Hint hint, boolean inFront) {
        inFlight.remove(hint.key());
        Hint successor = waiting.get(hint.key());
        if (successor != null) {
            supersede(hint, successor);
        } else if (inFront) {
            waiting.putFirst(hint.key(), hint);
        } else {
            waiting.put(hint.key(), hint);
        }
    }

    /** Removes a waiting or in-flight hint. */
    void remove(Hint hint) {
        if (!inFlight.remove(hint.key(), hint)) {
            waiting.remove(hint.key(), hint);
        }
        release(hint);
    }

    private void supersede(Hint previous, Hint replacement) {
        counters.increment(HintCounter.SUPERSEDED);
        reportIfNotCovered(previous, replacement);
        release(previous);
    }

    /**
     * Reports a discarded hint as lost, unless the queued hint has the same or a newer cell. The queued hint can be
     * older, because a durable hint replaces one that may not be durable.
     */
    private void reportIfNotCovered(Hint hint, Hint queued) {
        if (!queued.covers(hint)) {
            onDiscarded.accept(hint);
        }
    }

    private void retain(Hint hint) {
        bytes += hint.length();
        usage.addIndexBytes(hint.indexBytes());
        hint.segment().retain();
    }

    private void release(Hint hint) {
        bytes -= hint.length();
        usage.addIndexBytes(-hint.indexBytes());
        hint.segment().release();
        onReleased.accept(hint.segment());
    }
}
