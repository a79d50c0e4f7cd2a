package io.murmur.model.legacy;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import org.jspecify.annotations.Nullable;

/**
 * The levels of a cache as rings and backups of cluster version 7 store them. That version stored its default,
 * LOCAL_QUORUM, like a chosen level. Regional writes can be undone, so that level counts as not chosen.
 */
public record Version7Levels(Consistency read, Consistency write) {

    /** Returns a cache of version 7 with only the levels that a user has chosen. */
    public static CacheSettings upgrade(CacheSettings cache) {
        Version7Levels stored = new Version7Levels(cache.readLevel(), cache.writeLevel());
        return cache.withLevels(stored.chosenRead(), stored.chosenWrite());
    }

    /** Returns the chosen read level, or null. Writing to each region serves to read locally, so those reads stay. */
    public @Nullable Consistency chosenRead() {
        boolean writesToEachRegion = write.equals(Consistency.EACH_QUORUM) || write.equals(Consistency.ALL);
        return read.equals(Consistency.LOCAL_QUORUM) && !writesToEachRegion ? null : read;
    }

    /** Returns the chosen write level, or null. */
    public @Nullable Consistency chosenWrite() {
        return write.equals(Consistency.LOCAL_QUORUM) ? null : write;
    }
}
