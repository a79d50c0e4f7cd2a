/**
 * Coordinates reads. {@link io.murmur.quorum.read.ReadCoordinator} starts them. {@code ReadCall} is one read, and
 * {@code PendingRead} its round trip, with digests and hedging; {@code ReadRepair} follows when the replicas disagree,
 * and {@code BackgroundReadRepair} repairs in the background. {@link io.murmur.quorum.read.KeyScanner} lists the keys
 * of a cache.
 */
@NullMarked
package io.murmur.quorum.read;

import org.jspecify.annotations.NullMarked;
