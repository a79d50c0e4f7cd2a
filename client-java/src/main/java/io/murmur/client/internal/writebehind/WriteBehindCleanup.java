package io.murmur.client.internal.writebehind;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.EntryVersion;
import io.murmur.client.MurmurException;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.feed.FeedRequests;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Updates the cache after write-behind has written rows: removes deletion placeholders, and sets the TTL of values. Not
 * thread-safe.
 */
final class WriteBehindCleanup {

    private static final int MAX_IN_FLIGHT = 128;
    /** Limits the remembered TTL updates. Forgetting one only causes a redundant database write. */
    private static final int MAX_TTL_UPDATES = 100_000;

    private final InternalCache<Key, TypedValue> cache;
    private final @Nullable Duration timeToLive;
    private final Map<Key, TtlUpdate> ttlUpdates = new ConcurrentHashMap<>();

    /**
     * Identifies a change that only set a value's TTL. The version is not enough, because operations in one Paxos batch
     * share it.
     */
    private record TtlUpdate(Optional<EntryVersion> version, UUID digest) {

        TtlUpdate(Optional<EntryVersion> version, TypedValue value) {
            this(version, UUID.nameUUIDFromBytes(value.bytes()));
        }
    }

    WriteBehindCleanup(InternalCache<Key, TypedValue> cache, @Nullable Duration timeToLive) {
        this.cache = cache;
        this.timeToLive = timeToLive;
    }

    /**
     * Cleans up the cache entries of rows that are now in the database: removes deletion placeholders and sets the TTL
     * of values. Skips entries that have changed in the meantime. Throws a {@link MurmurException} on failure.
     */
    void release(List<UnwrittenRow> rows) {
        if (ttlUpdates.size() > MAX_TTL_UPDATES) {
            ttlUpdates.clear();
        }
        for (int from = 0; from < rows.size(); from += MAX_IN_FLIGHT) {
            Futures.await(CompletableFuture.allOf(
                    rows.subList(from, Math.min(rows.size(), from + MAX_IN_FLIGHT)).stream()
                            .map(this::release)
                            .toArray(CompletableFuture<?>[]::new)));
        }
    }

    private CompletableFuture<?> release(UnwrittenRow row) {
        TypedValue stored = row.stored();
        if (stored != null && stored.kind() == TypedValue.Kind.PENDING_DELETION) {
            return cache.compareAndDelete(row.key(), stored, FeedRequests.SERIAL);
        }
        if (stored == null
                || timeToLive == null
                || row.expires()
                || 2 * stored.length() > Cache.MAX_COMPARE_AND_SET_BYTES) {
            return CompletableFuture.completedFuture(false);
        }
        return cache.compareAndSet(row.key(), stored, stored, FeedRequests.SERIAL.ttl(timeToLive))
                .thenAccept(change -> {
                    if (change.applied()) {
                        ttlUpdates.put(row.key(), new TtlUpdate(change.version(), stored));
                    }
                });
    }

    /** Returns whether a change is just the TTL update made by {@link #release}. */
    boolean isTtlUpdate(ChangeEvent.Put<Key, TypedValue> put) {
        TtlUpdate ttlUpdate = ttlUpdates.remove(put.key());
        return ttlUpdate != null
                && put.expiresAt().isPresent()
                && ttlUpdate.equals(new TtlUpdate(Optional.of(put.version()), put.value()));
    }
}
