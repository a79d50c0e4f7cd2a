/**
 * Simulates only the gossip protocol, for large clusters. The full simulator also models rings, disks and
 * serialization, which is too expensive for 1,000 nodes over an hour.
 * <ul>
 *   <li>{@link io.murmur.scenarios.gossip.GossipScale} is the command that prints the measurements.
 *   <li>{@link GossipSimulation} runs the nodes with message loss, pauses, crashes and network cuts, as configured by
 *       {@link GossipConditions}.
 * </ul>
 */
@NullMarked
package io.murmur.scenarios.gossip;

import org.jspecify.annotations.NullMarked;
