package io.murmur.client;

import java.time.Instant;
import java.util.Optional;

/**
 * The result of a read.
 *
 * @param value the value; empty if it was never written, was deleted, or has expired
 * @param version the version of the value or the deletion; empty if no queried replica had either
 * @param expiresAt the expiry time; empty if the value does not expire
 * @param trace the trace, if one {@linkplain CallOptions#withTrace was requested}
 */
public record Read<V>(
        Optional<V> value, Optional<EntryVersion> version, Optional<Instant> expiresAt, Optional<CallTrace> trace) {}
