/**
 * Presents the cluster to clients as Redis Cluster ({@link io.murmur.redis.command.cluster.ClusterCommands},
 * {@link io.murmur.redis.command.cluster.SlotMap}) or as Redis Sentinel
 * ({@link io.murmur.redis.command.cluster.SentinelCommands},
 * {@link io.murmur.redis.command.cluster.SentinelMasterSelector},
 * {@link io.murmur.redis.command.cluster.SentinelNotifier}).
 */
@NullMarked
package io.murmur.redis.command.cluster;

import org.jspecify.annotations.NullMarked;
