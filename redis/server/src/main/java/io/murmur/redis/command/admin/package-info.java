/**
 * Commands about the connection, the node and the cluster: all that are not about keys.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.command.connection.ConnectionCommands}, {@link io.murmur.redis.command.connection.ClientCommands}: who somebody is, and how
 *       they want to be spoken to; {@link io.murmur.redis.command.connection.Login}: a user's name with levels.
 *   <li>{@link io.murmur.redis.command.admin.ServerCommands} ({@link io.murmur.redis.command.admin.CommandPages}, {@link
 *       io.murmur.redis.command.admin.InfoPage}, {@link io.murmur.redis.command.admin.ConfigTable}, {@link
 *       io.murmur.redis.command.admin.MemoryCommands}): what the node is and does.
 *   <li>{@link io.murmur.redis.command.admin.SlowLogCommands}, {@link io.murmur.redis.command.admin.LatencyCommands}, {@link
 *       io.murmur.redis.command.admin.MonitorCommand}, {@link io.murmur.redis.command.admin.HotKeysCommands}: what clients do at it.
 *   <li>{@link io.murmur.redis.command.admin.AclCommands} ({@link io.murmur.redis.command.admin.AclRules}, {@link
 *       io.murmur.redis.command.admin.CommandCategories}): what users may do.
 *   <li>{@link io.murmur.redis.command.cluster.ClusterCommands} ({@link io.murmur.redis.backend.RedisTopology}, {@link
 *       io.murmur.redis.command.cluster.SlotMap}, {@link io.murmur.redis.command.cluster.SlotMasters}): who owns what.
 *   <li>{@link io.murmur.redis.command.cluster.SentinelCommands} ({@link io.murmur.redis.command.cluster.MasterChoice}, {@link
 *       io.murmur.redis.command.cluster.MasterNotices}), {@link io.murmur.redis.command.connection.SubscribeCommands}: which node to go to, for clients
 *       that know one at a time.
 *   <li>{@link io.murmur.redis.command.connection.MurmurCommands}: levels and caches; {@link io.murmur.redis.command.connection.WaitCommand}: who holds what
 *       was written.
 * </ul>
 */
@NullMarked
package io.murmur.redis.command.admin;

import org.jspecify.annotations.NullMarked;
