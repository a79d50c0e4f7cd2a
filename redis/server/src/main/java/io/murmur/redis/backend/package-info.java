/**
 * The interfaces through which the Redis server uses the node that hosts it, bundled in
 * {@link io.murmur.redis.backend.Backend}.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.backend.DataBackend} reads and writes keys.
 *   <li>{@link io.murmur.redis.backend.ChangeBackend} reports changed keys.
 *   <li>{@link io.murmur.redis.backend.ClusterBackend} describes the cluster as a
 *       {@link io.murmur.redis.backend.RedisTopology}, and reaches the other nodes.
 *   <li>{@link io.murmur.redis.backend.PubSubBackend} exchanges published messages with the other nodes.
 *   <li>{@link io.murmur.redis.backend.NodeInfo} provides configuration and statistics.
 * </ul>
 */
@NullMarked
package io.murmur.redis.backend;

import org.jspecify.annotations.NullMarked;
