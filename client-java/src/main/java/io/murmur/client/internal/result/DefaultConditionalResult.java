package io.murmur.client.internal.result;

import io.murmur.client.ConditionalResult;
import io.murmur.client.EntryVersion;
import io.murmur.client.RequestTrace;
import java.util.Optional;

/** Implements {@link ConditionalResult}. */
public record DefaultConditionalResult<V>(
        boolean applied, Optional<V> currentValue, Optional<EntryVersion> version, Optional<RequestTrace> trace)
        implements ConditionalResult<V> {}
