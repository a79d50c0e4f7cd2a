package io.murmur.client.internal.result;

import io.murmur.client.TtlResult;
import java.time.Duration;
import java.util.Optional;

/** Implements {@link TtlResult}. */
public record DefaultTtlResult(boolean exists, Optional<Duration> remaining) implements TtlResult {}
