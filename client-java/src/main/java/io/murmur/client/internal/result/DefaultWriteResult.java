package io.murmur.client.internal.result;

import io.murmur.client.EntryVersion;
import io.murmur.client.RequestTrace;
import io.murmur.client.WriteResult;
import java.util.Optional;

/** Implements {@link WriteResult}. */
public record DefaultWriteResult(
        EntryVersion version, int receivedAcks, int requiredAcks, int hintedAcks, Optional<RequestTrace> trace)
        implements WriteResult {}
