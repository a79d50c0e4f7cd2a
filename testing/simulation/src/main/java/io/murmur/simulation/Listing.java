package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.Set;

/**
 * The result of listing a cache's keys at QUORUM.
 *
 * @param invokedNanos the simulated time of the request
 * @param completedNanos the simulated time at which the last page was returned
 */
record Listing(NodeId coordinator, String cache, Set<Key> keys, long invokedNanos, long completedNanos) {}
