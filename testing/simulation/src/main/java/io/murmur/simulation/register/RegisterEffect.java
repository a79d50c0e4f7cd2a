package io.murmur.simulation.register;

import org.jspecify.annotations.Nullable;

/** The state change and the return value of an action on a register. */
public sealed interface RegisterEffect {

    /** Returns the value that the client receives, or null if there is none. */
    @Nullable
    String returnValue();

    /** Leaves the register unchanged. */
    record Keep(@Nullable String returnValue) implements RegisterEffect {}

    /**
     * Stores a value.
     *
     * @param expiry determines when the value expires
     */
    record Put(String value, Expiry expiry, @Nullable String returnValue) implements RegisterEffect {

        static Put of(String value, long timeToLiveMillis, @Nullable String returnValue) {
            return new Put(value, new Expiry.SetTtl(timeToLiveMillis), returnValue);
        }

        /** Returns a put that preserves the expiry time of the previous value. */
        static Put keepingTtl(String value, @Nullable String returnValue) {
            return new Put(value, new Expiry.KeepTtl(), returnValue);
        }
    }

    /** Removes the value. */
    record Remove(@Nullable String returnValue) implements RegisterEffect {}

    /** Determines when a stored value expires. */
    sealed interface Expiry {

        /** Preserves the previous expiry time. The value never expires if the key was absent. */
        record KeepTtl() implements Expiry {}

        /**
         * Sets a new TTL, starting now.
         *
         * @param timeToLiveMillis the TTL, or {@link RegisterAction#FOREVER}
         */
        record SetTtl(long timeToLiveMillis) implements Expiry {}
    }
}
