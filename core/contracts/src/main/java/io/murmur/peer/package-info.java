/**
 * The messages that nodes send to each other. {@link PeerMessage} is their sealed root.
 *
 * <ul>
 *   <li>{@link PeerRequest}, {@link PeerReply}: reads, writes and Paxos rounds between a coordinator and a replica.
 *   <li>{@link RequestBatch}, {@link ReplyBatch}: several of these in one message.
 *   <li>{@link SyncRequest}, {@link SyncReply}: anti-entropy repair and streaming.
 *   <li>{@link RingMessage}, {@link Ballot}: agreement on the next ring.
 *   <li>{@link GossipMessage} with {@link EndpointDigest} and {@link EndpointState}: gossip.
 *   <li>{@link TrackingMessage}: change notifications. {@link PubSubMessage}: publish/subscribe.
 *   <li>{@link InspectMessage}: diagnostic queries.
 *   <li>{@link PeerCalls}: assigns request ids and delivers each reply to its caller.
 * </ul>
 */
@NullMarked
package io.murmur.peer;

import org.jspecify.annotations.NullMarked;
