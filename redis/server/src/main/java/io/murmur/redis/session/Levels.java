package io.murmur.redis.session;

import io.murmur.model.Level;
import org.jspecify.annotations.Nullable;

/**
 * The consistency levels for reads and writes.
 *
 * @param read null for the cache's default
 * @param write null for the cache's default
 */
public record Levels(@Nullable Level read, @Nullable Level write) {

    /** Uses the cache's default levels. */
    public static final Levels CACHE_DEFAULTS = new Levels(null, null);
}
