/**
 * The node's connections for Murmur's binary protocol.
 *
 * <ul>
 *   <li>{@link io.murmur.node.net.Server}: listens for Java clients and other nodes, and decides which are admitted.
 *   <li>{@link io.murmur.node.net.ServerConnection}: one accepted connection and its handshake.
 *   <li>{@link io.murmur.node.net.ClientCalls}: limits a client's requests in flight, and checks each with
 *       {@link io.murmur.node.net.Authorization}.
 *   <li>{@link io.murmur.node.net.PeerLinks}: one event loop's outgoing connections to the other nodes;
 *       {@link io.murmur.node.net.ShardLinks} holds those of all shards.
 *   <li>{@link io.murmur.node.net.ConnectionSnapshot}: a snapshot of a connection's state, for operators.
 * </ul>
 */
@NullMarked
package io.murmur.node.net;

import org.jspecify.annotations.NullMarked;
