package io.murmur.redis.command.data;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.value.RedisCollection;
import org.jspecify.annotations.Nullable;

/**
 * Caches large decoded collections by their encoded value, so that consecutive commands on a key need not decode it
 * again. Thread-safe: taking a collection removes it from the cache, so the caller may modify it.
 */
final class DecodedCollections {

    /** The minimum size of a cached value. Decoding a smaller value is as fast as a cache lookup. */
    private static final int MIN_VALUE_BYTES = 1 << 10;

    /** The approximate memory limit of the cache. */
    private static final long MAX_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);

    /** The estimated memory overhead of each decoded element. */
    private static final int ELEMENT_OVERHEAD_BYTES = 80;

    private record Decoded(CollectionAccessor.Decoder<?> decoder, RedisCollection collection) {}

    /**
     * Weak keys are compared by identity, which is safe because values are immutable. An entry is collected with its
     * cell.
     */
    private final Cache<byte[], Decoded> cache = CacheBuilder.newBuilder()
            .weakKeys()
            .concurrencyLevel(1)
            .maximumWeight(MAX_BYTES)
            .weigher((byte[] value, Decoded decoded) ->
                    value.length + ELEMENT_OVERHEAD_BYTES * decoded.collection.size())
            .build();

    /** Removes and returns the cached collection for a cell, or decodes the cell on a miss. */
    @SuppressWarnings("unchecked") // The same decoder always produces the same type.
    <C extends RedisCollection> C take(
            CollectionAccessor.Decoder<C> decoder, Cell.@Nullable Live cell, long nowMillis) {
        Decoded cached = cell == null || cell.value().length < MIN_VALUE_BYTES
                ? null
                : cache.asMap().remove(cell.value());
        return cached == null || !cached.decoder.equals(decoder) ? decoder.of(cell, nowMillis) : (C) cached.collection;
    }

    /**
     * Caches a cell's collection, unless its elements can expire. The caller must not use the collection afterwards.
     */
    <C extends RedisCollection> void store(
            CollectionAccessor.Decoder<C> decoder, Cell.@Nullable Live cell, C collection) {
        if (cell != null) {
            store(decoder, cell.value(), collection);
        }
    }

    /** Caches the collection that {@code step} writes, if any. */
    <C extends RedisCollection> void store(CollectionAccessor.Decoder<C> decoder, Step<?> step, C collection) {
        if (step instanceof Step.Put<?> put) {
            store(decoder, put.value(), collection);
        }
    }

    private void store(CollectionAccessor.Decoder<?> decoder, byte[] value, RedisCollection collection) {
        if (value.length >= MIN_VALUE_BYTES && !collection.isChanged() && !collection.mayElementsExpire()) {
            cache.put(value, new Decoded(decoder, collection));
        }
    }
}
