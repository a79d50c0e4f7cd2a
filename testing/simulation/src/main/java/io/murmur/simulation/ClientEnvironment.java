package io.murmur.simulation;

import io.murmur.kernel.Clock;
import io.murmur.kernel.Network;
import io.murmur.kernel.Timers;
import io.murmur.kernel.ring.NodeId;

/**
 * Environment of a client. Clients do not crash, and their tasks take no time.
 *
 * @param clock without skew; its monotonic time is that of the world, so that histories of several clients can be compared
 */
public record ClientEnvironment(NodeId id, Clock clock, Timers timers, Network network) {}
