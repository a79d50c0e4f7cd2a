package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;

/**
 * The clock, timers and network of a simulated client. Clients never crash, and their tasks take no simulated time.
 *
 * @param clock has no skew and reports the global simulated time, so the histories of all clients are comparable
 */
public record ClientEnvironment(NodeId id, Clock clock, Timers timers, Network network) {}
