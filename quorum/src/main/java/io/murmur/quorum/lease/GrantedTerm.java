package io.murmur.quorum.lease;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.LeaseMessage.Keys;
import io.murmur.peer.LeaseMessage.Range;
import io.murmur.peer.LeaseMessage.Scope;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import org.eclipse.collections.impl.map.mutable.primitive.IntLongHashMap;

/**
 * A term as its grantor sees it: the leases that the holder may still use, and the outstanding recalls. A term that has
 * run out delays no change. It can be extended again once the holder has released all keys that have changed since.
 */
final class GrantedTerm {

    private static final long TERM_NANOS = GrantedLeases.TERM.toNanos();

    /** A term with an older recall is not extended, so a change waits for at most this time and one term. */
    private static final long MAX_RECALL_AGE_NANOS = Duration.ofMillis(50).toNanos();

    /** A term that has run out is kept for this time, because its holder may only be idle. */
    private static final long MAX_IDLE_NANOS = HeldLeases.RETENTION.toNanos();

    // A term that has run out is abandoned if its recalls are this old or this many.
    private static final long MAX_SILENCE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final int MAX_RECALLS = 1024;

    // Approximate heap sizes, including the unused part of the hash tables.
    private static final int BYTES_PER_KEY = 36;
    private static final int BYTES_PER_RANGE = 200;

    /** A coordinating shard during one run of its node. */
    record Holder(NodeId node, long id) {}

    /** An outstanding recall. */
    record Recall(int slot, long sinceNanos) {}

    /**
     * The leases under one range tombstone.
     *
     * @param sequence the highest sequence number that was granted
     * @param releasedBelow the version below which the holder has released all cells since then
     */
    private record LeasedRange(long sequence, Version releasedBelow) {}

    private final Holder holder;
    private final long id;
    private final long epoch;

    /** The highest sequence number that was granted for each key, by its hash code. */
    private final IntLongHashMap keys = new IntLongHashMap();

    private final Map<Key, LeasedRange> ranges = new HashMap<>();
    private final SequencedMap<Scope, Recall> recalls = new LinkedHashMap<>();
    private long endNanos;
    private boolean isFinal;
    private boolean hasTimedOut;

    /** Creates a term under the ring with this epoch. It has run out until it is extended. */
    GrantedTerm(Holder holder, long id, long epoch, long nowNanos) {
        this.holder = holder;
        this.id = id;
        this.epoch = epoch;
        this.endNanos = nowNanos;
    }

    Holder holder() {
        return holder;
    }

    long id() {
        return id;
    }

    long epoch() {
        return epoch;
    }

    long bytes() {
        return (long) BYTES_PER_KEY * keys.size() + (long) BYTES_PER_RANGE * ranges.size();
    }

    /** Returns how long the holder may still use this term. The result is not positive if the term has run out. */
    long remainingNanos(long nowNanos) {
        return endNanos - nowNanos;
    }

    boolean isRunning(long nowNanos) {
        return remainingNanos(nowNanos) > 0;
    }

    /** Rules out further extensions. */
    void makeFinal() {
        isFinal = true;
    }

    /** Returns whether this term has run out and will never be extended, so that it can be forgotten. */
    boolean hasEnded(long currentEpoch, long nowNanos) {
        return !isRunning(nowNanos)
                && (isFinal
                        || epoch != currentEpoch
                        || nowNanos - endNanos > MAX_IDLE_NANOS
                        || recalls.size() > MAX_RECALLS
                        || recallAgeNanos(nowNanos) > MAX_SILENCE_NANOS);
    }

    boolean canExtend(long currentEpoch, long nowNanos) {
        return !isFinal
                && epoch == currentEpoch
                && (isRunning(nowNanos) ? recallAgeNanos(nowNanos) <= MAX_RECALL_AGE_NANOS : recalls.isEmpty());
    }

    /** Returns true, once, if this term has run out long after a change began to wait for it. */
    boolean tryTimeOut(long nowNanos) {
        boolean isNew = !hasTimedOut && !isRunning(nowNanos) && recallAgeNanos(endNanos) > MAX_RECALL_AGE_NANOS;
        hasTimedOut |= isNew;
        return isNew;
    }

    private long recallAgeNanos(long nanos) {
        return recalls.isEmpty() ? 0 : nanos - recalls.firstEntry().getValue().sinceNanos();
    }

    void extend(long nowNanos) {
        hasTimedOut = false;
        endNanos = nowNanos + TERM_NANOS;
    }

    void add(Key key, Key rangeTombstone, long sequence) {
        keys.put(key.hashCode(), Math.max(sequence, keys.get(key.hashCode())));
        LeasedRange range = ranges.get(rangeTombstone);
        long highest = range == null ? sequence : Math.max(sequence, range.sequence());
        ranges.put(rangeTombstone, new LeasedRange(highest, Version.ZERO));
    }

    /** Returns whether the holder may use a lease in a scope. */
    boolean covers(Scope scope) {
        return switch (scope) {
            case Keys(int hash) -> keys.containsKey(hash);
            case Range(Key key, Version version) -> {
                LeasedRange range = ranges.get(key);
                yield range != null && version.isAfter(range.releasedBelow());
            }
        };
    }

    /** Applies a release, unless the holder has asked for a lease in its scope again since sending it. */
    void release(Scope scope, long sequence) {
        switch (scope) {
            case Keys(int hash) -> {
                if (sequence >= keys.get(hash)) {
                    keys.remove(hash);
                    recalls.remove(scope);
                }
            }
            case Range(Key key, Version version) -> {
                LeasedRange range = ranges.get(key);
                if (range != null && sequence >= range.sequence() && covers(scope)) {
                    ranges.put(key, new LeasedRange(range.sequence(), version));
                    recalls.keySet().removeIf(recalled -> !covers(recalled));
                }
            }
        }
    }

    /** Returns the outstanding recalls, oldest first. The caller may add to them. */
    SequencedMap<Scope, Recall> recalls() {
        return recalls;
    }
}
