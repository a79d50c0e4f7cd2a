/**
 * Everything nodes and clients say to each other: records in sealed families, handled by exhaustive switches, so that a new message
 * breaks exactly the codec and its handler.
 *
 * <ul>
 *   <li>{@link io.murmur.protocol.Message}: the root, and how request and reply find each other.
 *   <li>{@link io.murmur.protocol.Handshake}: who is there, before anything else; {@link io.murmur.protocol.Credentials}: on what
 *       grounds a client is let in.
 *   <li>{@link io.murmur.protocol.ClientRequest}, {@link io.murmur.protocol.ClientReply}: a client and its coordinator.
 *   <li>{@link io.murmur.cluster.message.PeerRequest}, {@link io.murmur.cluster.message.PeerReply}: a coordinator and an owner.
 *   <li>{@link io.murmur.cluster.message.StoreWrites}, {@link io.murmur.cluster.message.WritesStored}: many writes of a coordinator in one message.
 *   <li>{@link io.murmur.cluster.message.CompareDigests}, {@link io.murmur.cluster.message.DigestsCompared}: many reads of a coordinator in one message.
 *   <li>{@link io.murmur.cluster.message.SyncRequest}, {@link io.murmur.cluster.message.SyncReply}: a node that catches up with an owner.
 *   <li>{@link io.murmur.cluster.message.RingMessage}, {@link io.murmur.cluster.message.Ballot}: how nodes agree on rings.
 *   <li>{@link io.murmur.cluster.message.GossipMessage}: what nodes tell each other of everyone: {@link
 *       io.murmur.cluster.message.EndpointDigest}s, and {@link io.murmur.cluster.message.EndpointState}s with {@link
 *       io.murmur.cluster.message.EndpointAttributes} and {@link io.murmur.cluster.message.EndpointStatus}.
 *   <li>{@link io.murmur.cluster.message.Publication}: what a client of one node tells those who listen at others.
 *   <li>{@link io.murmur.protocol.Failure}: why a call failed, and what is known of its effect.
 *   <li>{@link io.murmur.protocol.Trace}: what a call did at its coordinator, step by step.
 * </ul>
 */
@NullMarked
package io.murmur.protocol;

import org.jspecify.annotations.NullMarked;
