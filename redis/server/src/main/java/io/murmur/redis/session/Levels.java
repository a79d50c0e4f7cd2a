package io.murmur.redis.session;

import io.murmur.model.Level;
import org.jspecify.annotations.Nullable;

/**
 * The consistency levels for reads, writes and atomic operations.
 *
 * @param read null for the cache's default
 * @param write null for the cache's default
 * @param serial SERIAL or LOCAL_SERIAL, or null if neither was selected
 */
public record Levels(
        @Nullable Level read,
        @Nullable Level write,
        @Nullable Level serial) {

    /** Uses the cache's default levels. */
    public static final Levels CACHE_DEFAULTS = new Levels(null, null, null);

    /** Returns whether the client has asked for SERIAL, which takes precedence over LOCAL_SERIAL. */
    public boolean requiresSerial() {
        return Level.SERIAL.equals(serial) || Level.SERIAL.equals(write);
    }

    /** Returns whether atomic operations run within the node's region. */
    public boolean isLocalSerial() {
        return !requiresSerial() && (Level.LOCAL_SERIAL.equals(serial) || Level.LOCAL_SERIAL.equals(write));
    }

    /** Returns the level of atomic operations, transactions and scripts. */
    public Level atomic() {
        return isLocalSerial() ? Level.LOCAL_SERIAL : Level.SERIAL;
    }

    /** Returns the level of a write such as {@code DEL}, which is atomic only to report the previous value. */
    public Level unconditional(Level cacheWriteLevel) {
        if (requiresSerial()) {
            return Level.SERIAL;
        }
        if (write != null) {
            return write;
        }
        // These levels include a local majority, so LOCAL_SERIAL has no reason to replace them.
        boolean needsEachRegion = cacheWriteLevel.equals(Level.EACH_QUORUM) || cacheWriteLevel.equals(Level.ALL);
        return serial == null || needsEachRegion ? cacheWriteLevel : serial;
    }

    /** Returns whether the client has selected a write level that is a number of replicas rather than a majority. */
    public boolean mayDeleteWithoutMajority() {
        return write != null
                && !requiresSerial()
                && (write.equals(Level.ANY)
                        || write.equals(Level.ONE)
                        || write.equals(Level.LOCAL_ONE)
                        || Level.fixedReplicas(write) > 0);
    }
}
