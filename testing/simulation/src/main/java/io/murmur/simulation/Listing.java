package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.Set;

/**
 * Keys of a cache as a node has listed them at QUORUM.
 *
 * @param invokedNanos true time at which it was asked
 * @param completedNanos true time at which it had told the last of them
 */
record Listing(NodeId coordinator, String cache, Set<Key> keys, long invokedNanos, long completedNanos) {}
