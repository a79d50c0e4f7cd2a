package io.murmur.client.internal.result;

import io.murmur.client.EntryVersion;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestTrace;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** Implements {@link ReadResult}. */
public record DefaultReadResult<V>(
        Optional<V> value,
        Optional<EntryVersion> version,
        Optional<Instant> expiresAt,
        Set<String> tags,
        Optional<RequestTrace> trace)
        implements ReadResult<V> {}
