/**
 * Coordinates puts, deletes and clears. {@link io.murmur.quorum.write.WriteCoordinator} starts them. {@code WriteBatch}
 * is the fast path: one message per replica for all writes of an event-loop iteration. {@code PendingWrite} is the
 * general path, with restamping, hints and sloppy quorums: read it first.
 */
@NullMarked
package io.murmur.quorum.write;

import org.jspecify.annotations.NullMarked;
