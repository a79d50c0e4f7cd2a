package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A view of a Redis hash. Iteration has no defined order. Storing a value removes the TTL of its field, as in
 * {@code HSET}, unless the method says otherwise. A TTL is from 1 ms to 36,525 days; any other causes an
 * {@link IllegalArgumentException}. See {@link CollectionView} for errors and thread-safety.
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

    /** Stores a value that expires after a TTL, and returns whether the field is new. */
    boolean put(F field, V value, Duration ttl);

    /** Stores all entries, and returns the number of new fields. */
    long putAll(Map<? extends F, ? extends V> entries);

    /** Stores all entries, each with a TTL, and returns the number of new fields. */
    long putAll(Map<? extends F, ? extends V> entries, Duration ttl);

    /** Stores a value if the field is absent, and returns whether it was stored. */
    boolean putIfAbsent(F field, V value);

    /** Stores a value with a TTL if the field is absent, and returns whether it was stored. */
    boolean putIfAbsent(F field, V value, Duration ttl);

    /** Stores a value, and returns the previous one; empty if the field is new. */
    Optional<V> getAndPut(F field, V value);

    /** Stores a value if the field exists, and returns the previous one; empty if nothing was stored. */
    Optional<V> replace(F field, V value);

    /**
     * Stores a value if the field has the expected one, and returns whether it was stored. If the bytes differ, further
     * requests check for an equal value that another version of the application has written, and
     * {@linkplain Codec#encodeReplacement keep its unknown properties}.
     */
    boolean compareAndSet(F field, V expected, V value);

    /**
     * Adds to a counter in the format of {@link Codec#decimal}, and returns the sum. An absent field counts as 0, and
     * an existing field keeps its TTL.
     *
     * @throws InvalidRequestException if the value is not a counter, or the sum overflows
     */
    long increment(F field, long delta);

    /**
     * Atomically replaces a field's value with the result of a function, and returns that result. The function receives
     * null if the field is absent, and returns null to remove it. An existing field keeps its TTL.
     *
     * <p>The rules of {@link Cache#compute(Object, BiFunction, RequestOptions)} apply: the function runs on the calling
     * thread, runs again after a conflict, and must not update the same field. The threads of one client share writes,
     * and changes of other fields do not conflict.
     *
     * @throws RequestTimeoutException if conflicts use up the timeout, which covers all attempts
     */
    Optional<V> compute(F field, BiFunction<? super F, ? super @Nullable V, ? extends @Nullable V> function);

    /**
     * Atomically stores {@code value} if the field is absent, or else the result of a function of the current and the
     * given value, like {@link #compute}. Returns the new value.
     */
    default Optional<V> merge(F field, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
        Objects.requireNonNull(value, "value");
        Objects.requireNonNull(function, "function");
        return compute(field, (ignored, current) -> current == null ? value : function.apply(current, value));
    }

    /** Sets a field's TTL, counted from now, like {@code HEXPIRE}. Returns false if the field is absent. */
    boolean expire(F field, Duration ttl);

    /** Removes a field's TTL. Returns false if the field is absent. */
    boolean persist(F field);

    /** Returns whether a field exists, and its own TTL. */
    TtlResult ttl(F field);

    /** Removes a field, and returns its value; empty if it was absent. */
    Optional<V> getAndRemove(F field);

    /** Removes a field if it has the expected value, as {@link #compareAndSet} defines it. Returns whether it did. */
    boolean compareAndRemove(F field, V expected);

    /** Removes a field, and returns whether it existed. */
    boolean remove(F field);

    /** Removes the fields, and returns how many existed. */
    long removeAll(Collection<? extends F> fields);

    /** Returns this map as a {@code ConcurrentMap}, without contacting the cluster; see {@link CollectionView}. */
    ConcurrentMap<F, V> asMap();

    @Override
    MapView<F, V> withOptions(RequestOptions options);
}
