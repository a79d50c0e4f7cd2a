package io.murmur.jcache;

/** Implements the {@code unwrap} methods of JCache as a checked cast. */
final class Unwrapping {

    private Unwrapping() {}

    /** Casts an object, or throws an {@link IllegalArgumentException} if it has another type. */
    static <T> T unwrap(Object part, Class<T> type) {
        if (type.isInstance(part)) {
            return type.cast(part);
        }
        throw new IllegalArgumentException(
                part.getClass().getSimpleName() + " cannot be unwrapped as " + type.getName());
    }
}
