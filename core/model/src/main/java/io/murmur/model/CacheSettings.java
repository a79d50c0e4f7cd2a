package io.murmur.model;

import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a named cache (a keyspace in Cassandra), with the defaults for its requests.
 *
 * @param name 1 to 64 characters from {@code a-z A-Z 0-9 . _ -}, or the name of a {@link SystemCache}
 * @param replicas the replication factor per region, from 1 to that of the ring
 * @param chosenReadLevel the level that a user has set for reads, or null; see {@link #readLevel(boolean)}
 * @param chosenWriteLevel the level that a user has set for writes, or null; see {@link #writeLevel(boolean)}
 * @param durability determines when a replica acknowledges a write
 * @param timeToLive the default TTL, or null for no expiry
 * @param sizeLimit the size limit per node
 * @param events the enabled Redis keyspace notifications
 * @param isCompressed whether large values are compressed when they are written
 * @param hasReadLeases whether a read may use a lease instead of a request to a second replica
 * @param idleSeconds the time after which an idle Redis connection that has selected this cache is closed, or 0 for never
 */
public record CacheSettings(
        String name,
        int replicas,
        @Nullable Consistency chosenReadLevel,
        @Nullable Consistency chosenWriteLevel,
        Durability durability,
        @Nullable Duration timeToLive,
        CacheSizeLimit sizeLimit,
        Set<KeyEvent> events,
        boolean isCompressed,
        boolean hasReadLeases,
        int idleSeconds) {

    public static final int MAX_NAME_LENGTH = 64;

    /**
     * The maximum default TTL, 100 years. The constructor does not enforce it, because a stored ring may contain a
     * longer one.
     */
    public static final Duration MAX_TIME_TO_LIVE = Duration.ofDays(36_525);

    /** Creates settings with compression and read leases, and without a size limit or keyspace notifications. */
    public CacheSettings(
            String name,
            int replicas,
            @Nullable Consistency readLevel,
            @Nullable Consistency writeLevel,
            Durability durability,
            @Nullable Duration timeToLive) {
        this(
                name,
                replicas,
                readLevel,
                writeLevel,
                durability,
                timeToLive,
                CacheSizeLimit.NONE,
                Set.of(),
                true,
                true,
                0);
    }

    public CacheSettings {
        // Every request compares its cache name several times, which is fastest for the same instance.
        name = name.intern();
        events = Set.copyOf(events);
        if (!isValidName(SystemCache.parentOf(name))) {
            throw new IllegalArgumentException(
                    "cache name must be 1 to 64 characters from a-z A-Z 0-9 . _ - but was '" + name + "'");
        }
        if (replicas < 1) {
            throw new IllegalArgumentException("replicas of cache '" + name + "' must be at least 1: " + replicas);
        }
        if (Consistency.ANY.equals(chosenReadLevel)) {
            throw new IllegalArgumentException(
                    "read level of cache '" + name + "' cannot be ANY: it is for writes only");
        }
        if (Consistency.LOCAL_SERIAL.equals(chosenReadLevel) || Consistency.LOCAL_SERIAL.equals(chosenWriteLevel)) {
            throw new IllegalArgumentException("LOCAL_SERIAL cannot be a default level of cache '" + name
                    + "'; select it in the client, or set resp.serial-level");
        }
        if (timeToLive != null && (timeToLive.isNegative() || timeToLive.isZero())) {
            throw new IllegalArgumentException("time to live of cache '" + name + "' must be positive: " + timeToLive);
        }
    }

    /** Returns the default settings: three replicas, no chosen levels, fsync, and no expiry. */
    public static CacheSettings named(String name) {
        return new CacheSettings(name, 3, null, null, Durability.FSYNC, null);
    }

    /** Returns the level of a read for which neither the request nor its client has selected anything. */
    public Consistency readLevel() {
        return readLevel(false);
    }

    /**
     * Returns the level of a read that has none of its own. Unless one is chosen, reads are as regional as the writes
     * that they must see.
     *
     * @param isRegional whether the client has selected a level for its changes that is not {@linkplain
     *     Consistency#isGlobal global}
     */
    public Consistency readLevel(boolean isRegional) {
        return chosenReadLevel != null ? chosenReadLevel : majority(isRegional || !Consistency.isGlobal(writeLevel()));
    }

    /** Returns the level of a write for which neither the request nor its client has selected anything. */
    public Consistency writeLevel() {
        return writeLevel(false);
    }

    /**
     * Returns the level of a write that has none of its own. Unless one is chosen, writes need the same majority as the
     * client's atomic operations, which could otherwise miss a write and undo it.
     *
     * @param isRegional whether the client runs atomic operations at LOCAL_SERIAL
     */
    public Consistency writeLevel(boolean isRegional) {
        return chosenWriteLevel != null ? chosenWriteLevel : majority(isRegional);
    }

    private static Consistency majority(boolean isRegional) {
        return isRegional ? Consistency.LOCAL_QUORUM : Consistency.QUORUM;
    }

    /** Returns a copy with different chosen levels. */
    public CacheSettings withLevels(@Nullable Consistency read, @Nullable Consistency write) {
        return new CacheSettings(
                name,
                replicas,
                read,
                write,
                durability,
                timeToLive,
                sizeLimit,
                events,
                isCompressed,
                hasReadLeases,
                idleSeconds);
    }

    /** Returns the default TTL of a kind of value, or null. A stream has none, because it may be a queue. */
    public @Nullable Duration timeToLive(TypedValue.Kind kind) {
        return kind == TypedValue.Kind.STREAM ? null : timeToLive;
    }

    /** Returns a copy with a different name. */
    public CacheSettings withName(String other) {
        return new CacheSettings(
                other,
                replicas,
                chosenReadLevel,
                chosenWriteLevel,
                durability,
                timeToLive,
                sizeLimit,
                events,
                isCompressed,
                hasReadLeases,
                idleSeconds);
    }

    /** Returns a copy with a different replication factor. */
    public CacheSettings withReplicas(int other) {
        return new CacheSettings(
                name,
                other,
                chosenReadLevel,
                chosenWriteLevel,
                durability,
                timeToLive,
                sizeLimit,
                events,
                isCompressed,
                hasReadLeases,
                idleSeconds);
    }

    /** Returns a copy with read leases turned on or off. */
    public CacheSettings withReadLeases(boolean isOn) {
        return new CacheSettings(
                name,
                replicas,
                chosenReadLevel,
                chosenWriteLevel,
                durability,
                timeToLive,
                sizeLimit,
                events,
                isCompressed,
                isOn,
                idleSeconds);
    }

    /** Returns whether users may give a cache this name. */
    public static boolean isValidName(String name) {
        int length = name.length();
        if (length == 0 || length > MAX_NAME_LENGTH) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            char c = name.charAt(i);
            boolean allowed = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            if (!allowed && c != '.' && c != '_' && c != '-') {
                return false;
            }
        }
        return true;
    }
}
