package io.murmur.redis.command.data;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.value.HeldCollection;
import org.jspecify.annotations.Nullable;

/**
 * Large collections as commands have left them, by the values that they were written to or read from: the next command on the same key need not read all of its
 * value again. For any thread; whoever takes one has it alone, and may change it.
 */
final class DecodedCollections {

    /** Shorter values are read as fast as they are found here. */
    private static final int LEAST_BYTES = 1 << 10;

    /** What all may take in memory, about. */
    private static final long MOST_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);

    /** Of a part of a collection, besides what its value takes. */
    private static final int PART_BYTES = 80;

    private record Decoded(CollectionKeys.Reading<?> reading, HeldCollection collection) {}

    /** By identity: a value is never changed. It goes with the cell that holds it. */
    private final Cache<byte[], Decoded> kept = CacheBuilder.newBuilder()
            .weakKeys()
            .concurrencyLevel(1)
            .maximumWeight(MOST_BYTES)
            .weigher((byte[] value, Decoded decoded) -> value.length + PART_BYTES * decoded.collection.size())
            .build();

    /** Returns what a cell holds, as {@link CollectionKeys.Reading} does. */
    @SuppressWarnings("unchecked") // What was read in one way is of one kind.
    <C extends HeldCollection> C take(CollectionKeys.Reading<C> reading, Cell.@Nullable Live cell, long nowMillis) {
        Decoded known = cell == null || cell.value().length < LEAST_BYTES
                ? null
                : kept.asMap().remove(cell.value());
        return known == null || !known.reading.equals(reading) ? reading.of(cell, nowMillis) : (C) known.collection;
    }

    /** Keeps a collection that is what a cell holds, unless parts of it expire: nobody uses it any more. */
    <C extends HeldCollection> void keep(CollectionKeys.Reading<C> reading, Cell.@Nullable Live cell, C collection) {
        if (cell != null) {
            keep(reading, cell.value(), collection);
        }
    }

    /** Keeps a collection that a key is to hold. */
    <C extends HeldCollection> void keep(CollectionKeys.Reading<C> reading, Step<?> step, C collection) {
        if (step instanceof Step.Put<?> put) {
            keep(reading, put.value(), collection);
        }
    }

    private void keep(CollectionKeys.Reading<?> reading, byte[] value, HeldCollection collection) {
        if (value.length >= LEAST_BYTES && !collection.isChanged() && !collection.mayPartsExpire()) {
            kept.put(value, new Decoded(reading, collection));
        }
    }
}
