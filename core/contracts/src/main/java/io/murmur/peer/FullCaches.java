package io.murmur.peer;

import io.murmur.model.ring.CacheSteps;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Size;
import java.time.Duration;
import java.util.List;

/** Lists the caches in which the sender rejects growth, so that other coordinators do so for its keys. Has no reply. */
@Wire(127)
public record FullCaches(
        long id, @Size(CacheSteps.MAX_CACHES) @As("cache") List<String> caches) implements PeerMessage {

    /** The time for which the list applies, unless the sender repeats or replaces it. */
    public static final Duration VALIDITY = Duration.ofSeconds(5);
}
