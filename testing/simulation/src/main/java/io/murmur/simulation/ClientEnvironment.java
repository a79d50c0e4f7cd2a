package io.murmur.simulation;

import io.murmur.cluster.Network;
import io.murmur.cluster.Timers;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;

/**
 * Environment of a client. Clients do not crash, and their tasks take no time.
 *
 * @param clock without skew; its monotonic time is that of the world, so that histories of several clients can be compared
 */
public record ClientEnvironment(NodeId id, Clock clock, Timers timers, Network network) {}
