package io.murmur.client.internal.result;

import io.murmur.client.EntryVersion;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestTrace;
import java.time.Instant;
import java.util.Optional;

/** Implements {@link ReadResult}. */
public record DefaultReadResult<V>(
        Optional<V> value, Optional<EntryVersion> version, Optional<Instant> expiresAt, Optional<RequestTrace> trace)
        implements ReadResult<V> {}
