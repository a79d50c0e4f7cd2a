package io.murmur.client;

/**
 * Names a generic type for {@link Codec#json(GenericType)}, for example {@code new GenericType<List<User>>() {}}.
 * Instances have no state, and are thread-safe.
 *
 * @param <T> the type, which must not contain type variables
 */
public interface GenericType<T> {}
