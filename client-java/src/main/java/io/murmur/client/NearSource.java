package io.murmur.client;

import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Cache that a {@link NearCache} stands in front of. Its calls wait for their answer. */
interface NearSource<K, V> {

    /**
     * What a key holds.
     *
     * @param bytes that the value has in the cluster
     * @param version of the value; empty where it is not known
     */
    record Found<V>(Optional<V> value, int bytes, Optional<EntryVersion> version) {

        Found(Optional<V> value, int bytes) {
            this(value, bytes, Optional.empty());
        }

        static <V> Found<V> nothing() {
            return new Found<>(Optional.empty(), 0);
        }

        /** Returns this when a read has found the same again, so that nothing is decoded; else what is made of the read. */
        @Nullable
        Found<V> renewed(Read<byte[]> read, Function<byte[], @Nullable Found<V>> decode) {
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

    /** As {@link #find(Object)}, with a loader of this call's own. */
    default Found<V> find(K key, CacheLoader<? super K, V> by) {
        throw new UnsupportedOperationException("this cache loads nothing; make the near cache of a LoadingCache");
    }

    /** Returns what keys hold now that held this before; those are missing that could not be found out. */
    Map<K, Found<V>> renew(Map<K, Found<V>> before);

    /** Returns how many bytes the value has in the cluster. */
    int store(K key, V value);

    void delete(K key);

    void clear();
}
