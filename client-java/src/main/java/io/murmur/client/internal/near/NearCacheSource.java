package io.murmur.client.internal.near;

import io.murmur.client.CacheLoader;
import io.murmur.client.EntryVersion;
import io.murmur.client.NearCache;
import io.murmur.client.ReadResult;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.result.DefaultEntryVersion;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The underlying cache of a {@link NearCache}. Reads and writes block. */
public interface NearCacheSource<K, V> {

    /**
     * The result of a lookup.
     *
     * @param bytes the value's encoded size
     * @param version the value's version; empty if unknown
     * @param renewableUntil when the result expires or is due for a reload; {@link Instant#EPOCH} if it does not come
     *     from a read, and must therefore be read before the near cache may renew it
     * @param tags the tags that a read returned
     */
    record Found<V>(
            Optional<V> value, int bytes, Optional<EntryVersion> version, Instant renewableUntil, Set<String> tags) {

        public Found(Optional<V> value, int bytes) {
            this(value, bytes, Optional.empty(), Instant.EPOCH, Set.of());
        }

        public static <V> Found<V> nothing() {
            return new Found<>(Optional.empty(), 0);
        }

        /** Adds the version of the write that stored this result, so that the write does not invalidate it. */
        public Found<V> writtenAs(EntryVersion written) {
            return new Found<>(value, bytes, Optional.of(written), Instant.EPOCH, tags);
        }

        /** Adds the version and expiry time of the read that returned this result. */
        public Found<V> readAs(ReadResult<?> read) {
            return new Found<>(value, bytes, read.version(), read.expiresAt().orElse(Instant.MAX), read.tags());
        }

        /** Ends renewal at the given time, unless it ends earlier. */
        public Found<V> dueAt(Instant time) {
            return time.isBefore(renewableUntil) ? new Found<>(value, bytes, version, time, tags) : this;
        }

        @Nullable
        Version wireVersion() {
            return version.isEmpty() ? null : ((DefaultEntryVersion) version.get()).wireVersion();
        }

        /**
         * Returns the result of a new read, or null if the key has no value. Decodes the value only if its version has
         * changed.
         */
        public @Nullable Found<V> revalidated(
                ReadResult<TypedValue> read, Function<TypedValue, @Nullable Found<V>> decode) {
            if (read.value().isEmpty()) {
                return null;
            }
            // The version of an atomic operation may belong to a later write in the same proposal.
            boolean wasRead = !renewableUntil.equals(Instant.EPOCH);
            Found<V> found = wasRead && version.isPresent() && version.equals(read.version())
                    ? this
                    : decode.apply(read.value().get());
            return found == null ? null : found.readAs(read);
        }
    }

    CacheRequests requests();

    Key encode(K key);

    /** Returns the tags that this source adds when it loads or stores a key. */
    default Collection<String> tagsOf(K key) {
        return Set.of();
    }

    Found<V> find(K key);

    /** Looks up a key, and uses the given loader on a miss. */
    default Found<V> find(K key, CacheLoader<? super K, V> by) {
        throw new UnsupportedOperationException("this near cache cannot load; create it with LoadingCache.near");
    }

    /**
     * Reads the given keys again and returns their current results. Omits keys whose result could not be determined.
     */
    Map<K, Found<V>> revalidate(Map<K, Found<V>> before);

    /** Writes a value and returns it with its size and version. */
    Found<V> store(K key, V value);

    void delete(K key);

    void clear();

    void invalidateTag(String tag);
}
