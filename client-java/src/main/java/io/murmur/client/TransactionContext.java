package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The operations of one run of a {@linkplain MurmurClient#transaction transaction}, on the keys of any caches. A read
 * sees the transaction's earlier writes. Other clients see no write before the commit.
 *
 * <p>A method that returns a result takes a round trip, unless the transaction already knows the value. The commit
 * checks that each such result still holds, and the transaction runs again if one does not. The {@code void} methods
 * are <i>blind writes</i>: they never conflict, and send nothing before the commit, apart from looking up tags. If a
 * node rejects one, the commit fails with an {@link InvalidRequestException} and has no effect.
 *
 * <p>The methods throw the exceptions of their counterparts in {@link Cache}. They also throw
 * {@link IllegalArgumentException} for a cache or view of another client, and {@link IllegalStateException} after the
 * function has returned. The level and the timeout are those of the transaction. Its operations may total 262,144, and
 * 15 MiB with their keys and new values; one more causes an {@link InvalidRequestException}.
 *
 * <p>Not thread-safe. Applications must not implement this interface.
 */
public interface TransactionContext {

    /** Returns the key's value, or empty if it has none. */
    <K, V> Optional<V> get(Cache<K, V> cache, K key);

    /** Returns the values of those keys that have one. Reads the keys concurrently. */
    <K, V> Map<K, V> getAll(Cache<K, V> cache, Collection<? extends K> keys);

    /** Stores a value with the cache's default TTL; see {@link #put(Cache, Object, Object, RequestOptions)}. */
    default <K, V> void put(Cache<K, V> cache, K key, V value) {
        put(cache, key, value, RequestOptions.defaults());
    }

    /** Stores a value with a TTL of 1 ms to 36,525 days; see {@link #put(Cache, Object, Object, RequestOptions)}. */
    default <K, V> void put(Cache<K, V> cache, K key, V value, Duration ttl) {
        put(cache, key, value, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Stores a value, replacing any previous value with its TTL and tags. If the transaction has read the key, the new
     * value {@linkplain Codec#encodeReplacement keeps the properties} that this application does not know.
     *
     * @param options may set a TTL, which counts from the commit, and tags
     * @throws IllegalArgumentException if any other option is set
     */
    <K, V> void put(Cache<K, V> cache, K key, V value, RequestOptions options);

    /**
     * Replaces the key's value with the result of a function, and returns that result. The function receives null if
     * the key has no value, and returns null to delete the key. An existing value keeps its expiry time and its tags.
     */
    <K, V> Optional<V> compute(
            Cache<K, V> cache, K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function);

    /** Deletes a key, which may hold a collection or nothing. */
    <K> void delete(Cache<K, ?> cache, K key);

    /**
     * Adds {@code delta}, which may be negative, to a {@linkplain Cache#increment(Object, long, RequestOptions)
     * counter}. Concurrent transactions can add to the same counter without conflicts, unless they also read it.
     */
    <K> void increment(Cache<K, ?> cache, K key, long delta);

    /** Sets a key's TTL to between 1 ms and 36,525 days, counted from the commit. Does nothing if the key is absent. */
    <K> void expire(Cache<K, ?> cache, K key, Duration ttl);

    /** Removes a key's TTL. Does nothing if the key is absent. */
    <K> void persist(Cache<K, ?> cache, K key);

    /**
     * Returns a view of the same collection whose operations are part of this transaction. Each operation takes a round
     * trip. Transactions conflict only if one changes a result of the other, so they can use different elements of one
     * collection concurrently. Of a TTL, the commit checks only whether there is one. A view's methods cannot wait for
     * an element, and throw an {@link IllegalStateException} instead.
     *
     * @throws IllegalArgumentException for a queue; use {@link #send} and {@link #acknowledge} instead
     */
    <C extends CollectionView> C view(C view);

    /** Appends a message to a queue. The message gets its id at the commit. */
    default <E> void send(QueueView<E> queue, E body) {
        send(queue, body, Duration.ZERO);
    }

    /** Sends a {@linkplain QueueView#send(Object, Duration) delayed message}. The delay counts from the commit. */
    <E> void send(QueueView<E> queue, E body, Duration delay);

    /**
     * Removes a message that was received before the transaction. Returns false, and changes nothing, if the delivery
     * is stale. A transaction that writes only if the result is true processes the message exactly once.
     *
     * @throws IllegalArgumentException if the message was received from another queue
     */
    <E> boolean acknowledge(QueueView<E> queue, QueueMessage<E> message);
}
