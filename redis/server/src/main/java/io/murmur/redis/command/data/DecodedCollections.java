package io.murmur.redis.command.data;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.datatypes.collection.ElementCollection;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.spi.HeapShare;
import io.murmur.spi.atomic.UpdateFunction.Update;
import org.jspecify.annotations.Nullable;

/**
 * Caches decoded flat collections by their encoded value, so that consecutive commands on a key need not decode it
 * again. Thread-safe: taking a collection removes it from the cache, so the caller may modify it.
 */
final class DecodedCollections {

    /** The minimum size of a cached value. Decoding a smaller value is as fast as a cache lookup. */
    private static final int MIN_VALUE_BYTES = 1 << 10;

    /** The approximate memory limit of the cache, which all nodes of a process share. */
    private static final long MAX_BYTES =
            HeapShare.DECODED_COLLECTIONS.of(Runtime.getRuntime().maxMemory());

    /** The estimated memory overhead of each decoded element. */
    private static final int ELEMENT_OVERHEAD_BYTES = 80;

    private record Decoded(StoredCollection.Decoder<?> decoder, ElementCollection collection) {}

    /**
     * Weak keys are compared by identity, which is safe because values are immutable. An entry is collected with its
     * cell.
     */
    private final Cache<TypedValue, Decoded> cache = CacheBuilder.newBuilder()
            .weakKeys()
            .concurrencyLevel(1)
            .maximumWeight(MAX_BYTES)
            .weigher((TypedValue value, Decoded decoded) ->
                    value.length() + ELEMENT_OVERHEAD_BYTES * decoded.collection.size())
            .build();

    /** Removes and returns the cached collection for a cell, or decodes the cell on a miss. */
    @SuppressWarnings("unchecked") // The same decoder always produces the same type.
    <C extends StoredCollection> C take(
            StoredCollection.Decoder<C> decoder, Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        Decoded cached = cell == null
                        || cell.value().length() < MIN_VALUE_BYTES
                        || cell.value().isPaged()
                ? null
                : cache.asMap().remove(cell.value());
        if (cached == null || !cached.decoder.equals(decoder)) {
            return decoder.of(cell, nowMillis, pages);
        }
        cached.collection.setPageContext(pages);
        return (C) cached.collection;
    }

    /**
     * Caches a cell's collection, if it is reusable. The caller must not use the collection afterwards.
     */
    <C extends StoredCollection> void store(
            StoredCollection.Decoder<C> decoder, Cell.@Nullable Live cell, C collection) {
        if (cell != null) {
            store(decoder, cell.value(), collection);
        }
    }

    /** Caches the collection that {@code step} writes, if any. */
    <C extends StoredCollection> void store(StoredCollection.Decoder<C> decoder, Update<?> step, C collection) {
        if (step instanceof Update.Put<?> put) {
            store(decoder, put.value(), collection);
        }
    }

    private void store(StoredCollection.Decoder<?> decoder, TypedValue value, StoredCollection collection) {
        if (value.length() >= MIN_VALUE_BYTES
                && collection instanceof ElementCollection elements
                && elements.isReusable()) {
            elements.setPageContext(null);
            cache.put(value, new Decoded(decoder, elements));
        }
    }
}
