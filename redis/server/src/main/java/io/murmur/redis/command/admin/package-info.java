/**
 * Commands about the connection, the node and the cluster: all that are not about keys.
 *
 * <ul>
 *   <li>{@link io.murmur.node.redis.server.ConnectionCommands}, {@link io.murmur.node.redis.server.ClientCommands}: who somebody is, and how
 *       they want to be spoken to; {@link io.murmur.node.redis.server.Login}: a user's name with levels.
 *   <li>{@link io.murmur.node.redis.server.ServerCommands} ({@link io.murmur.node.redis.server.CommandPages}, {@link
 *       io.murmur.node.redis.server.InfoPage}, {@link io.murmur.node.redis.server.ConfigTable}, {@link
 *       io.murmur.node.redis.server.MemoryCommands}): what the node is and does.
 *   <li>{@link io.murmur.node.redis.server.SlowLogCommands}, {@link io.murmur.node.redis.server.LatencyCommands}, {@link
 *       io.murmur.node.redis.server.MonitorCommand}, {@link io.murmur.node.redis.server.HotKeysCommands}: what clients do at it.
 *   <li>{@link io.murmur.node.redis.server.AclCommands} ({@link io.murmur.node.redis.server.AclRules}, {@link
 *       io.murmur.node.redis.server.CommandCategories}): what users may do.
 *   <li>{@link io.murmur.node.redis.server.ClusterCommands} ({@link io.murmur.node.redis.server.RedisTopology}, {@link
 *       io.murmur.node.redis.server.SlotMap}, {@link io.murmur.node.redis.server.SlotMasters}): who owns what.
 *   <li>{@link io.murmur.node.redis.server.SentinelCommands} ({@link io.murmur.node.redis.server.MasterChoice}, {@link
 *       io.murmur.node.redis.server.MasterNotices}), {@link io.murmur.node.redis.server.SubscribeCommands}: which node to go to, for clients
 *       that know one at a time.
 *   <li>{@link io.murmur.node.redis.server.MurmurCommands}: levels and caches; {@link io.murmur.node.redis.server.WaitCommand}: who holds what
 *       was written.
 * </ul>
 */
@NullMarked
package io.murmur.node.redis.server;

import org.jspecify.annotations.NullMarked;
