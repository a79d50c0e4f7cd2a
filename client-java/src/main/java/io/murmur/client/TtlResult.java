package io.murmur.client;

import java.time.Duration;
import java.util.Optional;

/** The TTL of a value, collection or field; see {@link Cache#ttl}. Immutable. */
public interface TtlResult {

    /** Returns whether the key or field had a value. */
    boolean exists();

    /**
     * Returns the time that the value had left when it was read, at least 1 ms. Empty if the value does not expire, or
     * if it does not {@linkplain #exists exist}.
     */
    Optional<Duration> remaining();
}
