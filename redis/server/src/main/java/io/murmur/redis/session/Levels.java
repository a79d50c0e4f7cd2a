package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import org.jspecify.annotations.Nullable;

/**
 * The consistency levels for reads, writes and atomic operations.
 *
 * @param read null for the cache's default
 * @param write null for the cache's default
 * @param serial SERIAL or LOCAL_SERIAL, or null if neither was selected
 */
public record Levels(
        @Nullable Consistency read,
        @Nullable Consistency write,
        @Nullable Consistency serial) {

    /** Uses the cache's default levels. */
    public static final Levels CACHE_DEFAULTS = new Levels(null, null, null);

    /** Returns whether the client has asked for SERIAL, which takes precedence over LOCAL_SERIAL. */
    public boolean requiresSerial() {
        return Consistency.SERIAL.equals(serial) || Consistency.SERIAL.equals(write);
    }

    /** Returns whether atomic operations run within the node's region. */
    public boolean isLocalSerial() {
        return !requiresSerial() && (Consistency.LOCAL_SERIAL.equals(serial) || Consistency.LOCAL_SERIAL.equals(write));
    }

    /** Returns the level of atomic operations, transactions and scripts. */
    public Consistency atomic() {
        return isLocalSerial() ? Consistency.LOCAL_SERIAL : Consistency.SERIAL;
    }

    /** Returns the level of reads in a cache. */
    public Consistency readLevel(CacheSettings cache) {
        return read != null ? read : cache.readLevel(isRegional());
    }

    /** Returns the level of writes such as {@code SET} in a cache. */
    public Consistency writeLevel(CacheSettings cache) {
        return write != null ? write : cache.writeLevel(isLocalSerial());
    }

    /** Returns the level to put in a read request: {@link #readLevel}, or null if the key's cache decides. */
    public @Nullable Consistency requestedRead(CacheSettings cache) {
        return isRegional() ? readLevel(cache) : read;
    }

    /** Returns the level to put in a write request: {@link #writeLevel}, or null if the key's cache decides. */
    public @Nullable Consistency requestedWrite(CacheSettings cache) {
        return isLocalSerial() ? writeLevel(cache) : write;
    }

    private boolean isRegional() {
        return isLocalSerial() || (write != null && !Consistency.isGlobal(write));
    }

    /** Returns the level of a write such as {@code DEL}, which is atomic only to report the previous value. */
    public Consistency unconditional(Consistency cacheWriteLevel) {
        if (requiresSerial()) {
            return Consistency.SERIAL;
        }
        if (write != null) {
            return write;
        }
        // These levels include a local majority, so LOCAL_SERIAL has no reason to replace them.
        boolean needsEachRegion =
                cacheWriteLevel.equals(Consistency.EACH_QUORUM) || cacheWriteLevel.equals(Consistency.ALL);
        return serial == null || needsEachRegion ? cacheWriteLevel : serial;
    }

    /** Returns whether reads of a cache ask only one replica, so that they may return stale values in any order. */
    public boolean readsOneReplica(CacheSettings cache) {
        Consistency level = readLevel(cache);
        return level.equals(Consistency.ONE) || level.equals(Consistency.LOCAL_ONE);
    }

    /** Returns whether a read or a plain write of a cache needs the same majority as {@linkplain #atomic atomic} ones. */
    public boolean matchAtomicLevel(CacheSettings cache, boolean isRead, boolean hasOneRegion) {
        return matchesAtomicLevel(isRead ? readLevel(cache) : writeLevel(cache), hasOneRegion);
    }

    /** Returns whether a level needs the same majority as {@linkplain #atomic atomic} operations. */
    public boolean matchesAtomicLevel(Consistency level, boolean hasOneRegion) {
        boolean isLocal = level.equals(Consistency.LOCAL_QUORUM) || level.equals(Consistency.LOCAL_SERIAL);
        boolean isMajority = isLocal
                || level.equals(Consistency.QUORUM)
                || level.equals(Consistency.SERIAL)
                || (hasOneRegion && level.equals(Consistency.EACH_QUORUM));
        return isMajority && (hasOneRegion || isLocal == isLocalSerial());
    }

    /** Returns whether the client has selected a write level that is a number of replicas rather than a majority. */
    public boolean mayDeleteWithoutMajority() {
        return write != null
                && !requiresSerial()
                && (write.equals(Consistency.ANY)
                        || write.equals(Consistency.ONE)
                        || write.equals(Consistency.LOCAL_ONE)
                        || Consistency.fixedReplicas(write) > 0);
    }
}
