/**
 * The port for Redis clients: RESP2 and RESP3. It knows the commands' frame and what they ask of the cluster, not how the cluster does it.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.session.Command}: a command and what clients are told of it; {@link io.murmur.redis.command.CommandGroup}: commands
 *       that belong together; {@link io.murmur.redis.command.Commands}: all there are; {@link io.murmur.redis.session.KeyPlaces}: which words are
 *       keys; {@link io.murmur.redis.command.CommandRights}: who may run it.
 *   <li>{@link io.murmur.redis.session.CommandCall}: a command on its way: its {@link io.murmur.redis.resp.CommandRequest}, the {@link
 *       io.murmur.redis.session.ClientSession} of its connection, its {@link io.murmur.redis.session.Levels}, and its {@link io.murmur.redis.resp.Reply};
 *       {@link io.murmur.redis.resp.CommandRefusal}: what a command throws that is not carried out as it was said.
 *   <li>{@link io.murmur.redis.keyspace.Keyspace}: what commands ask of the cluster; {@link io.murmur.redis.keyspace.StagedKeyspace}: the same of keys that are changed
 *       together, as {@link io.murmur.redis.keyspace.StagedCall} has it done; {@link io.murmur.redis.session.LongWork}: threads for what would hold up a loop.
 *   <li>{@link io.murmur.redis.session.Transaction}: what a connection has queued since MULTI; {@link io.murmur.redis.pubsub.Channels}: who listens to what; {@link
 *       io.murmur.redis.keyspace.Waiters}: who waits for a key to be written.
 *   <li>{@link io.murmur.redis.server.Redirects}: where clients go when this node stops.
 *   <li>{@link io.murmur.redis.monitor.Statistics}: what is counted; {@link io.murmur.redis.server.CommandClock} times commands, and {@link
 *       io.murmur.redis.monitor.InnerCommands} those of transactions and scripts.
 * </ul>
 */
@NullMarked
package io.murmur.node.redis;

import org.jspecify.annotations.NullMarked;
