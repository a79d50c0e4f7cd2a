/**
 * Messages that the server pushes to clients.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.pubsub.Channels} implements publish/subscribe.
 *   <li>{@link io.murmur.redis.pubsub.PubSubSender} and {@link io.murmur.redis.pubsub.PubSubReceiver} carry the
 *       published messages between nodes, and {@link io.murmur.redis.pubsub.PubSubPeers} detects a possible loss.
 *   <li>{@link io.murmur.redis.pubsub.KeyspaceNotifier} publishes a keyspace notification for each
 *       {@link io.murmur.redis.pubsub.KeyChange}. {@link io.murmur.redis.pubsub.NonRedisWrites} derives these from the
 *       writes of clients that do not use RESP, and {@link io.murmur.redis.pubsub.NodeKeyEvents} publishes them.
 *   <li>{@link io.murmur.redis.pubsub.KeyTracking} sends invalidations for client-side caching.
 *   <li>{@link io.murmur.redis.pubsub.Clients} gives access to the connected clients.
 * </ul>
 */
@NullMarked
package io.murmur.redis.pubsub;

import org.jspecify.annotations.NullMarked;
