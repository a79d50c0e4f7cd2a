package io.murmur.client.internal.near;

import io.murmur.client.CacheLoader;
import io.murmur.client.EntryVersion;
import io.murmur.client.NearCache;
import io.murmur.client.ReadResult;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The underlying cache of a {@link NearCache}. All methods block. */
public interface NearCacheSource<K, V> {

    /**
     * The result of a lookup.
     *
     * @param bytes the value's encoded size
     * @param version the value's version; empty if unknown
     */
    record Found<V>(Optional<V> value, int bytes, Optional<EntryVersion> version) {

        public Found(Optional<V> value, int bytes) {
            this(value, bytes, Optional.empty());
        }

        public static <V> Found<V> nothing() {
            return new Found<>(Optional.empty(), 0);
        }

        /**
         * Updates this result from a new read. Returns this object if the version is unchanged, which avoids decoding;
         * otherwise the newly decoded value, or null if the key has none.
         */
        public @Nullable Found<V> revalidated(ReadResult<byte[]> read, Function<byte[], @Nullable Found<V>> decode) {
            if (read.value().isEmpty()) {
                return null;
            }
            if (version.isPresent() && version.equals(read.version())) {
                return this;
            }
            Found<V> found = decode.apply(read.value().get());
            return found == null ? null : new Found<>(found.value, found.bytes, read.version());
        }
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

    /** Writes a value and returns its encoded size in bytes. */
    int store(K key, V value);

    void delete(K key);

    void clear();
}
