package io.murmur.redis.session;

import io.murmur.model.Level;
import org.jspecify.annotations.Nullable;

/**
 * Consistency levels at which keys are read and written.
 *
 * @param read null for the cache's own
 * @param write null for the cache's own
 */
public record Levels(@Nullable Level read, @Nullable Level write) {

    /** As the cache says. */
    public static final Levels OF_CACHE = new Levels(null, null);
}
