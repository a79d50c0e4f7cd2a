/**
 * Gossip alone at scale. The simulator of the whole cluster carries rings, disks and the full wire format, which is too much for a thousand
 * nodes and an hour; this one carries gossip only.
 *
 * <ul>
 *   <li>{@link io.murmur.scenarios.gossip.GossipScale}: the table, and how to print it.
 *   <li>{@code GossipCrowd}, {@code CrowdConditions}: many gossipers on one queue of events under a seed, with loss, pauses, crashes and cuts.
 * </ul>
 */
@NullMarked
package io.murmur.scenarios.gossip;

import org.jspecify.annotations.NullMarked;
