package io.murmur.simulation.register;

import org.jspecify.annotations.Nullable;

/**
 * A client action on one key, with its sequential specification. All actions except blind writes return a value, so
 * that the history constrains the possible orders as much as possible.
 */
public sealed interface RegisterAction {

    /** The TTL of a value that never expires. */
    long FOREVER = -1;

    /**
     * Returns the effect of this action in a sequential execution.
     *
     * @param current the current value, or null if the key is absent
     */
    RegisterEffect apply(@Nullable String current);

    /**
     * Returns the current value.
     *
     * @param atomic true for a read at SERIAL, false for a read at QUORUM
     */
    record Read(boolean atomic) implements RegisterAction {
        /** Creates a read at SERIAL. */
        public Read() {
            this(true);
        }

        @Override
        public RegisterEffect apply(@Nullable String current) {
            return new RegisterEffect.Keep(current);
        }
    }

    /**
     * Overwrites the value without reading it.
     *
     * @param atomic true for an atomic operation, false for a plain write at QUORUM
     */
    record Write(String value, long timeToLiveMillis, boolean atomic) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            return RegisterEffect.Put.of(value, timeToLiveMillis, null);
        }
    }

    /**
     * Deletes the value without reading it.
     *
     * @param atomic true for an atomic operation, false for a plain delete at QUORUM
     */
    record Delete(boolean atomic) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            return new RegisterEffect.Remove(null);
        }
    }

    /** Clears the key's cache, which acts as a plain delete of every key. */
    record Clear() implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            return new RegisterEffect.Remove(null);
        }
    }

    /** Adds to the value (0 if absent) and returns the sum. Returns a non-numeric value unchanged. */
    record Increment(long by) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            if (current != null && !isNumber(current)) {
                return new RegisterEffect.Keep(current);
            }
            String sum = Long.toString((current == null ? 0 : Long.parseLong(current)) + by);
            return RegisterEffect.Put.keepingTtl(sum, sum);
        }
    }

    /** Appends a suffix and returns the new value. */
    record Append(String suffix) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            String whole = current == null ? suffix : current + suffix;
            return RegisterEffect.Put.keepingTtl(whole, whole);
        }
    }

    /** Replaces the value if it equals {@code expected}, and returns the previous value. */
    record CompareAndSet(@Nullable String expected, String replacement) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            boolean isAsExpected = expected == null ? current == null : expected.equals(current);
            return isAsExpected
                    ? RegisterEffect.Put.of(replacement, FOREVER, current)
                    : new RegisterEffect.Keep(current);
        }
    }

    /** Stores the value if the key is absent, and returns the previous value. */
    record PutIfAbsent(String value, long timeToLiveMillis) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            return current == null
                    ? RegisterEffect.Put.of(value, timeToLiveMillis, null)
                    : new RegisterEffect.Keep(current);
        }
    }

    /** Overwrites the value and returns the previous one. */
    record GetAndSet(String value, long timeToLiveMillis) implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            return RegisterEffect.Put.of(value, timeToLiveMillis, current);
        }
    }

    /** Removes the value and returns it. */
    record Remove() implements RegisterAction {
        @Override
        public RegisterEffect apply(@Nullable String current) {
            return current == null ? new RegisterEffect.Keep(null) : new RegisterEffect.Remove(current);
        }
    }

    /** Returns whether {@link Increment} treats {@code text} as a number: 1 to 18 decimal digits without a sign. */
    static boolean isNumber(String text) {
        return !text.isEmpty() && text.length() < 19 && text.chars().allMatch(c -> c >= '0' && c <= '9');
    }
}
