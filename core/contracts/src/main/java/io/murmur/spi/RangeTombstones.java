package io.murmur.spi;

import io.murmur.model.Version;
import org.jspecify.annotations.Nullable;

/** Looks up the {@link io.murmur.model.RangeTombstone}s of a replica without I/O. */
@FunctionalInterface
public interface RangeTombstones {

    /** Returns the version up to which a cache was cleared or evicted in a slot, or null if it never was. */
    @Nullable
    Version clearedUpTo(String cache, int slot);
}
