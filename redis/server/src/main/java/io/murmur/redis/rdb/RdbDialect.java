package io.murmur.redis.rdb;

import com.google.common.base.Splitter;
import com.google.common.primitives.Ints;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The RDB formats that Redis and Valkey read. Each server also reads the formats of its earlier releases, and the two
 * have {@link #REDIS_7_2} as their last common format.
 */
public enum RdbDialect {
    /** Redis 7.0, which does not store when a stream consumer was last active. */
    REDIS_7_0(10, "Redis 7.0"),

    /** Redis 7.2, Valkey 7 and Valkey 8. */
    REDIS_7_2(11, "Redis 7.2 or Valkey 8"),

    /** Redis 7.4 to 8.10, which add hash field expiry. */
    REDIS_7_4(12, "Redis 7.4 to 8.10"),

    /** Redis 8.12, which adds set member expiry. */
    REDIS_8_12(17, "Redis 8.12"),

    /** Valkey 9, which has its own encoding of hash field expiry, and its own version numbers. */
    VALKEY_9(80, "Valkey 9");

    private final int version;
    private final String servers;

    RdbDialect(int version, String servers) {
        this.version = version;
        this.servers = servers;
    }

    /**
     * Returns the newest format that a server reads, or {@link #REDIS_7_0} if it reports no version.
     *
     * @param infoFields the fields of the server's reply to {@code INFO server}
     */
    public static RdbDialect of(Map<String, String> infoFields) {
        String valkey = infoFields.get("valkey_version");
        if (valkey != null) {
            return isAtLeast(valkey, 9, 0) ? VALKEY_9 : REDIS_7_2;
        }
        String redis = infoFields.getOrDefault("redis_version", "");
        if (isAtLeast(redis, 8, 12)) {
            return REDIS_8_12;
        }
        if (isAtLeast(redis, 7, 4)) {
            return REDIS_7_4;
        }
        return isAtLeast(redis, 7, 2) ? REDIS_7_2 : REDIS_7_0;
    }

    private static boolean isAtLeast(String release, int major, int minor) {
        List<String> parts = Splitter.on('.').splitToList(release + ".0");
        int actualMajor = orZero(Ints.tryParse(parts.get(0)));
        return actualMajor > major || (actualMajor == major && orZero(Ints.tryParse(parts.get(1))) >= minor);
    }

    private static int orZero(@Nullable Integer number) {
        return number == null ? 0 : number;
    }

    /** Returns whether hash fields can expire. */
    public boolean hasFieldExpiry() {
        return version >= REDIS_7_4.version;
    }

    /** Returns whether set members can expire. */
    public boolean hasMemberExpiry() {
        return this == REDIS_8_12;
    }

    /** Returns the RDB version number. */
    int version() {
        return version;
    }

    /** Returns the servers whose newest format this is, for use in messages. */
    String servers() {
        return servers;
    }
}
