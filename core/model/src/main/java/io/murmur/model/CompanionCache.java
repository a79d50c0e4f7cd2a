package io.murmur.model;

/**
 * Names the companion of a cache: a hidden cache for internal data that must survive a clear or an eviction of its
 * parent. A companion has the replicas of its parent, always uses fsync, and has no TTL or size limit. It is cleared
 * only when its parent is dropped. Clients cannot use its name. Companions exist from cluster version 3.
 */
public final class CompanionCache {

    private static final char SUFFIX = '+';

    private CompanionCache() {}

    /** Returns the name of a cache's companion. A companion is its own companion. */
    public static String of(String cache) {
        return is(cache) ? cache : cache + SUFFIX;
    }

    /** Returns the settings of a cache's companion. */
    public static CacheSettings settings(CacheSettings parent) {
        return new CacheSettings(
                of(parent.name()), parent.replicas(), Level.QUORUM, Level.QUORUM, Durability.FSYNC, null);
    }

    /** Returns whether the name is that of a companion. */
    public static boolean is(String cache) {
        return !cache.isEmpty() && cache.charAt(cache.length() - 1) == SUFFIX;
    }

    /** Returns the name of a companion's parent, and any other name unchanged. */
    public static String parentOf(String cache) {
        return is(cache) ? cache.substring(0, cache.length() - 1) : cache;
    }
}
