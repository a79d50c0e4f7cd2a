package io.murmur.protocol;

import io.murmur.model.Version;

/**
 * Identifies a write across retries and coordinators, so that it is applied only once.
 *
 * @param version the write's initial version, chosen before the first attempt; also the id of an atomic operation
 * @param sinceNanos an upper bound on the write's start time, on the local monotonic clock; transmitted as an age
 * @param isRetry whether the write may have been sent before
 */
public record IdempotencyKey(Version version, long sinceNanos, boolean isRetry) {}
