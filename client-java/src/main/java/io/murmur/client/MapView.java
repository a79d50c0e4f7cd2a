package io.murmur.client;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/**
 * A view of a Redis hash. Iteration has no defined order. Storing a value removes the TTL of its field, as in
 * {@code HSET}. See {@link CollectionView} for errors and thread-safety.
 *
 * @param <F> the type of the fields
 * @param <V> the type of the values
 */
public interface MapView<F, V> extends CollectionView, Iterable<Map.Entry<F, V>> {
    /** Returns a field's value; empty if the field is absent. */
    Optional<V> get(F field);

    /** Returns the given fields that exist, with their values at one instant. */
    Map<F, V> getAll(Collection<? extends F> fields);

    /** Returns whether a field exists. */
    boolean contains(F field);

    /** Stores a value, and returns whether the field is new. */
    boolean put(F field, V value);

    /** Stores all entries, and returns the number of new fields. */
    long putAll(Map<? extends F, ? extends V> entries);

    /** Stores a value if the field is absent, and returns whether it was stored. */
    boolean putIfAbsent(F field, V value);

    /** Stores a value if the field has exactly the bytes of {@code expected}, and returns whether it was stored. */
    boolean compareAndSet(F field, V expected, V value);

    /**
     * Adds to a counter in the format of {@link Codec#decimal}, and returns the sum. An absent field counts as 0, and
     * an existing field keeps its TTL.
     *
     * @throws InvalidRequestException if the value is not a counter, or the sum overflows
     */
    long increment(F field, long delta);

    /** Removes a field, and returns whether it existed. */
    boolean remove(F field);

    /** Removes the fields, and returns how many existed. */
    long removeAll(Collection<? extends F> fields);

    @Override
    MapView<F, V> withOptions(RequestOptions options);
}
