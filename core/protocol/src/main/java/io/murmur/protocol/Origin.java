package io.murmur.protocol;

import io.murmur.model.Version;

/**
 * Origin of a write: what tells it from all others, so that it takes effect once, however often and by way of whichever nodes it is sent.
 *
 * @param version its first version, chosen before it was first sent; of an atomic operation its name
 * @param sinceNanos when it began at the latest, on the monotonic clock of whoever has this: it travels as an age
 * @param again whether it may have been sent before
 */
public record Origin(Version version, long sinceNanos, boolean again) {}
