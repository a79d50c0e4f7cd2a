/**
 * Adapters through which the Redis server ({@link io.murmur.redis.RespPort}) uses this node:
 * {@link io.murmur.node.redis.DataAdapter}, {@link io.murmur.node.redis.ChangeAdapter},
 * {@link io.murmur.node.redis.PubSubAdapter},
 * {@link io.murmur.node.redis.ClusterAdapter} and {@link io.murmur.node.redis.NodeInfoAdapter} each implement one
 * interface of {@code io.murmur.redis.backend}.
 */
@NullMarked
package io.murmur.node.redis;

import org.jspecify.annotations.NullMarked;
