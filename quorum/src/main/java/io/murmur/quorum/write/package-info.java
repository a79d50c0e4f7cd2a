/**
 * Coordinates puts, deletes and clears. {@link io.murmur.quorum.write.WriteCoordinator} starts them.
 * {@code PendingWrite} is a plain write, with restamping, hints and sloppy quorums, and {@code WriteRound} its round
 * trip.
 */
@NullMarked
package io.murmur.quorum.write;

import org.jspecify.annotations.NullMarked;
