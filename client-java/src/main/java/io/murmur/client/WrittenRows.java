package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.Marker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Upkeep of the cache once a database has rows: the markers of deletions go, and values get their time to live. Not for use by several threads. */
final class WrittenRows {

    private static final int AT_ONCE = 128;
    /** One that is forgotten is written once more. */
    private static final int MAX_ECHOES = 100_000;

    private final Cache<Key, byte[]> cache;
    private final @Nullable Duration timeToLive;
    private final Map<Key, Echo> echoes = new ConcurrentHashMap<>();

    /** Change that only gave a value its time to live. The version alone does not tell: operations that are decided together share one. */
    private record Echo(Optional<EntryVersion> version, UUID digest) {

        Echo(Optional<EntryVersion> version, byte[] value) {
            this(version, UUID.nameUUIDFromBytes(value));
        }
    }

    WrittenRows(Cache<Key, byte[]> cache, @Nullable Duration timeToLive) {
        this.cache = cache;
        this.timeToLive = timeToLive;
    }

    /** Releases rows, but for those that have changed since. Throws a {@link MurmurException}. */
    void release(List<UnwrittenRow> rows) {
        if (echoes.size() > MAX_ECHOES) {
            echoes.clear();
        }
        for (int from = 0; from < rows.size(); from += AT_ONCE) {
            FeedCalls.await(CompletableFuture.allOf(rows.subList(from, Math.min(rows.size(), from + AT_ONCE)).stream()
                    .map(this::release)
                    .toArray(CompletableFuture<?>[]::new)));
        }
    }

    private CompletableFuture<?> release(UnwrittenRow row) {
        byte[] stored = row.stored();
        if (stored != null && Marker.isDeletion(stored)) {
            return cache.remove(row.key(), stored);
        }
        if (stored == null || timeToLive == null || row.expires() || 2 * stored.length > Cache.PAIR_BYTES) {
            return CompletableFuture.completedFuture(false);
        }
        return cache.compareAndSet(row.key(), stored, stored, CallOptions.DEFAULT.withTimeToLive(timeToLive))
                .thenAccept(change -> {
                    if (change.applied()) {
                        echoes.put(row.key(), new Echo(change.version(), stored));
                    }
                });
    }

    /** Returns whether a change is no more than what {@link #release} has done. */
    boolean isEcho(EntryChange.Put<Key, byte[]> put) {
        Echo echo = echoes.remove(put.key());
        return echo != null
                && put.expiresAt().isPresent()
                && echo.equals(new Echo(Optional.of(put.version()), put.value()));
    }
}
