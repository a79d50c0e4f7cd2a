package io.murmur.quorum.call;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import io.murmur.model.TaggedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumCounters;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Limits that a client's call is checked against before any work is done for it. */
public final class CallLimits {

    private static final long MAX_TTL_MILLIS = CacheSettings.MAX_TIME_TO_LIVE.toMillis();

    private final QuorumSettings settings;
    private final QuorumCounters counters;

    /** Caches that are past their budget, and may not evict enough. */
    private final Set<String> full = new HashSet<>();

    CallLimits(QuorumSettings settings, QuorumCounters counters) {
        this.settings = settings;
        this.counters = counters;
    }

    /** Has values for a cache refused, or taken again. */
    public void setFull(String cache, boolean isFull) {
        if (isFull) {
            full.add(cache);
        } else {
            full.remove(cache);
        }
    }

    public @Nullable Failure refusal(AtomicOperation operation) {
        // Whether there is room for it is known once it is applied.
        return switch (operation) {
            case AtomicOperation.PutIfAbsent it -> refusal(it.value(), it.timeToLiveMillis());
            case AtomicOperation.Replace it -> refusal(it.value(), it.timeToLiveMillis());
            case AtomicOperation.CompareAndSet it -> refusal(it.value(), it.timeToLiveMillis());
            case AtomicOperation.GetAndPut it -> refusal(it.value(), it.timeToLiveMillis());
            case AtomicOperation.Increment it -> refusal(it.timeToLiveMillis());
            case AtomicOperation.CompareAndRemove ignored -> null;
            case AtomicOperation.GetAndRemove ignored -> null;
        };
    }

    /** Returns why an atomic operation may not replace {@code current} with {@code value}, or null if it may. */
    public @Nullable Failure refusalToReplace(Key key, byte[] value, Cell.@Nullable Live current) {
        // What takes no more room than before, as another time to live, is taken by a full cache as well.
        boolean isNoLarger = current != null && value.length <= current.value().length;
        if (isNoLarger) {
            return null;
        }
        // Followers have to save their place, or they could not make room.
        return full.contains(key.cache()) && !ReservedKey.is(key) ? new Failure.CacheFull(key.cache()) : refusal(value);
    }

    private @Nullable Failure refusal(byte[] value) {
        return value.length <= settings.limits().maxValueBytes()
                ? null
                : new Failure.BadRequest("a value of " + value.length + " bytes; at most "
                        + settings.limits().maxValueBytes() + " are allowed (limits.max-value-bytes)");
    }

    /** Whether a value has expired here, and may be alive by a clock that is as far behind as clocks may be. */
    public boolean hasExpiredJustNow(Cell cell, long wallMillis) {
        long apart = 2 * settings.maxClockDrift().toMillis();
        return cell instanceof Cell.Live live
                && wallMillis >= live.expiresAtMillis()
                && wallMillis - live.expiresAtMillis() <= apart;
    }

    /**
     * When a value expires that is stored now.
     *
     * @param ofCache the cache's own time to live, null when it has none
     */
    public static long expiry(long timeToLiveMillis, @Nullable Duration ofCache, long wallMillis) {
        long millis = timeToLiveMillis == ClientRequest.TTL_OF_CACHE && ofCache != null
                ? Math.min(ofCache.toMillis(), MAX_TTL_MILLIS)
                : timeToLiveMillis;
        return millis <= 0 ? Cell.NEVER : wallMillis + millis;
    }

    /** Of what a client writes itself. */
    public @Nullable Failure refusal(String cache, byte[] value, long timeToLiveMillis) {
        return full.contains(cache) ? new Failure.CacheFull(cache) : refusal(value, timeToLiveMillis);
    }

    private @Nullable Failure refusal(byte[] value, long timeToLiveMillis) {
        if (TaggedValue.isReserved(value) && !TaggedValue.isCollection(value)) {
            return new Failure.BadRequest("a value that begins as those do that are no strings; put a byte before it");
        }
        Failure refusal = refusal(value);
        return refusal == null ? refusal(timeToLiveMillis) : refusal;
    }

    private static @Nullable Failure refusal(long timeToLiveMillis) {
        return timeToLiveMillis >= ClientRequest.TTL_NONE && timeToLiveMillis <= MAX_TTL_MILLIS
                ? null
                : new Failure.BadRequest("a time to live of " + timeToLiveMillis + " ms; 1 to " + MAX_TTL_MILLIS
                        + " are allowed, 0 for the cache's own, -1 for none");
    }

    /** @param calls how many are under way */
    public @Nullable Failure refusal(Key key, @Nullable CacheSettings cache, int calls) {
        if (cache == null) {
            return QuorumFailures.unknownCache(key.cache());
        }
        if (key.bytes().length > settings.limits().maxKeyBytes()) {
            return new Failure.BadRequest("a key of " + key.bytes().length + " bytes; at most "
                    + settings.limits().maxKeyBytes() + " are allowed (limits.max-key-bytes)");
        }
        if (calls >= settings.maxPending()) {
            counters.countOverload();
            return new Failure.Overloaded(calls + " calls are pending at the coordinator");
        }
        return null;
    }
}
