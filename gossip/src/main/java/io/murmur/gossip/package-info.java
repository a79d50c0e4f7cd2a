/**
 * Node discovery and failure detection. Each node runs one {@link Gossiper} on its control loop.
 *
 * <p>In reading order:
 * <ul>
 *   <li>{@link Gossiper} runs the rounds and handles messages. It takes a {@link GossipEnvironment},
 *       {@link GossipSettings} and {@link FailureDetectorSettings}, and notifies a {@link GossipListener}.
 *   <li>{@link EndpointTable} holds one {@link Endpoint} per known node, and reports changes to
 *       {@link EndpointTableListener}. {@link RemovedNodes} quarantines removed nodes.
 *   <li>{@link GossipExchange} builds and processes size-limited SYN, ACK and ACK2 messages.
 *   <li>{@link FailureDetector} decides which nodes are alive. {@link IndirectPings} tracks pings sent for other nodes.
 *   <li>{@link PhiAccrual} computes suspicion levels, using the time from {@link PauseAwareClock}.
 *   <li>{@link GossipPeerSelector} selects the next peer.
 *   <li>{@link EndpointView} and {@link LivenessState} expose the state for monitoring.
 * </ul>
 */
@NullMarked
package io.murmur.gossip;

import org.jspecify.annotations.NullMarked;
