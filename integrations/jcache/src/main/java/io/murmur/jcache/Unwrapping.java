package io.murmur.jcache;

/** Unwrapping of what JCache's callers hold: to the types that it has itself. */
final class Unwrapping {

    private Unwrapping() {}

    /** @throws IllegalArgumentException when it is not of that type */
    static <T> T unwrap(Object part, Class<T> type) {
        if (type.isInstance(part)) {
            return type.cast(part);
        }
        throw new IllegalArgumentException(part.getClass().getSimpleName() + " is no " + type.getName());
    }
}
