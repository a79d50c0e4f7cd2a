package io.murmur.quorum.call;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit.Eviction;
import io.murmur.model.Cell;
import io.murmur.model.Counters;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.model.ring.Ring;
import io.murmur.peer.FullCaches;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Admission control: checks a request against the size, TTL and concurrency limits before any work starts. */
public final class CallLimits {

    private static final long MAX_TTL_MILLIS = CacheSettings.MAX_TIME_TO_LIVE.toMillis();

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Counters<QuorumCounter> counters;

    /** Caches that exceed their size limit and cannot evict enough. */
    private final Set<String> fullCaches = ConcurrentHashMap.newKeySet();

    private record PeerState(Set<String> fullCaches, long expiryNanos) {}

    private final Map<NodeId, PeerState> fullPeers = new ConcurrentHashMap<>();

    CallLimits(QuorumEnvironment environment, QuorumSettings settings, Counters<QuorumCounter> counters) {
        this.environment = environment;
        this.settings = settings;
        this.counters = counters;
    }

    /** Starts or stops rejecting writes that would make {@code cache} grow. */
    public void setFull(String cache, boolean isFull) {
        if (isFull) {
            fullCaches.add(cache);
        } else {
            fullCaches.remove(cache);
        }
    }

    /** Replaces the list of another node's full caches. Thread-safe. */
    public void setFull(NodeId peer, List<String> caches) {
        fullPeers.put(
                peer,
                new PeerState(
                        Set.copyOf(caches), environment.clock().monotonicNanos() + FullCaches.VALIDITY.toNanos()));
    }

    /** Returns whether a key may not grow, because its cache is full on this node or on a replica. Thread-safe. */
    public boolean isFull(Key key) {
        return fullCaches.contains(key.cache()) || (!fullPeers.isEmpty() && isFullOnPeer(key));
    }

    private boolean isFullOnPeer(Key key) {
        fullPeers.values().removeIf(peer -> environment.clock().monotonicNanos() - peer.expiryNanos > 0);
        Ring ring = environment.ring().current();
        CacheSettings cache = settings.caches().get(key.cache());
        return cache != null
                && settings.caches().isBounded(cache)
                && fullPeers.entrySet().stream()
                        .anyMatch(peer -> peer.getValue().fullCaches.contains(cache.name())
                                && ring.isOwner(peer.getKey(), ring.partitionOf(key.slot()), ring.replication(cache)));
    }

    public @Nullable Failure rejection(AtomicOperation operation) {
        // Whether the cache has capacity is checked when the operation is applied.
        return switch (operation) {
            case AtomicOperation.PermitOperation ignored -> null;
            case AtomicOperation.PutIfAbsent it -> rejection(it.value(), it.timeToLiveMillis());
            case AtomicOperation.Replace it -> updateRejection(it.value(), it.timeToLiveMillis());
            case AtomicOperation.CompareAndSet it -> updateRejection(it.value(), it.timeToLiveMillis());
            case AtomicOperation.GetAndPut it -> updateRejection(it.value(), it.timeToLiveMillis());
            case AtomicOperation.Expire it -> rejection(it.timeToLiveMillis());
            case AtomicOperation.GetAndTouch it -> rejection(it.timeToLiveMillis());
            case AtomicOperation.Increment it -> rejection(it.timeToLiveMillis());
            case AtomicOperation.IncrementWithin it -> rejection(it.timeToLiveMillis());
            case AtomicOperation.CompareAndRemove ignored -> null;
            case AtomicOperation.GetAndRemove ignored -> null;
        };
    }

    private @Nullable Failure updateRejection(TypedValue value, long timeToLiveMillis) {
        return rejection(
                value,
                timeToLiveMillis == AtomicOperation.TTL_KEEP ? ClientRequest.TTL_CACHE_DEFAULT : timeToLiveMillis);
    }

    /** Returns why an atomic operation may not replace {@code current} with {@code value}, or null if it may. */
    public @Nullable Failure replacementRejection(Key key, TypedValue value, Cell.@Nullable Live current) {
        // A full cache still accepts a change that does not grow the value, such as a new TTL.
        boolean isNoLarger =
                current != null && value.length() <= current.value().length();
        // The length of a paged collection's root does not show whether the collection grows, so the page store checks
        // the limits instead.
        boolean isRoot = value.isPaged() && value.length() <= Limits.VALUE_CEILING_BYTES;
        if (isNoLarger || isRoot || isExempt(key, value)) {
            return null;
        }
        // Change-feed consumers must be able to commit their position, or they could not free capacity.
        return isFull(key) && key.kind().isEvictable() ? new Failure.CacheFull(key.cache()) : rejection(value);
    }

    /** Returns whether a value is internal data, to which the configured limits do not apply. */
    private static boolean isExempt(Key key, TypedValue value) {
        return SystemCache.isInternalData(key) && value.length() <= Limits.VALUE_CEILING_BYTES;
    }

    /** Returns a failure if a value in its stored form exceeds the size limit, otherwise null. */
    public @Nullable Failure rejection(TypedValue value) {
        return value.length() <= settings.limits().maxFlatBytes()
                ? null
                : new Failure.BadRequest("value too large: " + Units.exactBytes(value.length()) + "; at most "
                        + Units.bytes(settings.limits().maxFlatBytes()) + " are allowed (limits.max-value-bytes)");
    }

    /**
     * Returns the expiry time, in epoch milliseconds, of a value stored at {@code wallMillis}, or {@code Cell.NEVER}.
     *
     * @param defaultTtl the cache's default TTL, or null if it has none
     */
    public static long expiry(long timeToLiveMillis, @Nullable Duration defaultTtl, long wallMillis) {
        long millis = timeToLiveMillis == ClientRequest.TTL_CACHE_DEFAULT && defaultTtl != null
                ? Math.min(defaultTtl.toMillis(), MAX_TTL_MILLIS)
                : timeToLiveMillis;
        return millis <= 0 ? Cell.NEVER : wallMillis + millis;
    }

    /**
     * Returns the cell to store for an atomic update. Under {@link Eviction#WRITTEN}, a changed value does not inherit
     * the previous expiry time, or it could expire or be evicted before it is in the database.
     */
    public Cell.Live updatedCell(Key key, Cell.@Nullable Live previous, Cell.Live next) {
        if (previous == null
                || next.isRewrite()
                || next.expiresAtMillis() == Cell.NEVER
                || next.expiresAtMillis() != previous.expiresAtMillis()) {
            return next;
        }
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache == null || cache.sizeLimit().eviction() != Eviction.WRITTEN) {
            return next;
        }
        // Write-behind stores neither placeholders, such as load leases, nor Redis collections in the database, and
        // both depend on their expiry times.
        TypedValue value = TagEnvelope.unwrap(next).value();
        return value.isPlaceholder() || value.isCollection() || previous.value().equals(next.value())
                ? next
                : new Cell.Live(next.version(), Cell.NEVER, next.value(), next.lastChange());
    }

    /** Returns why a client's put must be rejected, or null if it is allowed. */
    public @Nullable Failure rejection(Key key, TypedValue value, long timeToLiveMillis) {
        if (isExempt(key, value)) {
            return rejection(timeToLiveMillis);
        }
        return isFull(key) ? new Failure.CacheFull(key.cache()) : rejection(value, timeToLiveMillis);
    }

    /**
     * Returns why an entry of a bulk put must be rejected, or null if it is allowed. If the value is the root of a
     * paged collection, the engine validates its content.
     */
    public @Nullable Failure rejection(ClientRequest.BulkEntry entry) {
        Key key = entry.key();
        if (entry.expiresAtMillis() <= 0) {
            return new Failure.BadRequest("invalid expiry time: " + entry.expiresAtMillis());
        }
        if (entry.value().isPaged()) {
            return isFull(key) ? new Failure.CacheFull(key.cache()) : null;
        }
        return rejection(key, entry.value(), ClientRequest.TTL_NONE);
    }

    private @Nullable Failure rejection(TypedValue value, long timeToLiveMillis) {
        Failure rejection = switch (value.kind().group()) {
            case STRING, PLACEHOLDER, FLAT_COLLECTION -> rejection(value);
            case ROOT ->
                new Failure.BadRequest(
                        "the raw value of a stream, or of a large collection or string, lacks its elements;"
                                + " copy the key with COPY, or with DUMP and RESTORE");
            case INTERNAL -> new Failure.BadRequest("only nodes may write a value of kind " + value.kind());
        };
        return rejection == null ? rejection(timeToLiveMillis) : rejection;
    }

    /** Returns why a TTL is invalid, or null if it is valid. */
    public static @Nullable Failure rejection(long timeToLiveMillis) {
        return timeToLiveMillis >= ClientRequest.TTL_NONE && timeToLiveMillis <= MAX_TTL_MILLIS
                ? null
                : new Failure.BadRequest("invalid time to live: " + Units.millis(timeToLiveMillis) + "; use 1 ms to "
                        + Units.millis(MAX_TTL_MILLIS) + ", 0 for the cache's default, or -1 for no expiry");
    }

    /**
     * Returns why a request for {@code key} must be rejected, or null if it may start.
     *
     * @param pendingRequests the number of requests in flight
     */
    public @Nullable Failure rejection(Key key, @Nullable CacheSettings cache, int pendingRequests) {
        if (cache == null) {
            return QuorumFailures.unknownCache(key.cache());
        }
        if (key.bytes().length > settings.limits().maxKeyBytes() && !SystemCache.is(key.cache())) {
            return new Failure.BadRequest(settings.limits().keyTooLarge(key.bytes()));
        }
        return overload(pendingRequests);
    }

    /** Returns the failure for a new request if too many are in flight, otherwise null. */
    public @Nullable Failure overload(int pendingRequests) {
        if (pendingRequests >= settings.maxPending()) {
            counters.increment(QuorumCounter.OVERLOADED);
            return new Failure.Overloaded(pendingRequests + " requests are pending at the coordinator");
        }
        return null;
    }
}
