/**
 * Accepts connections and runs their commands.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.server.RespServer} listens, limits the number of connections and drains them on
 *       shutdown.
 *   <li>{@link io.murmur.redis.server.RespConnection} serves one client.
 *       {@link io.murmur.redis.server.CommandResolver} checks each request,
 *       {@link io.murmur.redis.server.CommandPipeline} limits the commands in flight,
 *       {@link io.murmur.redis.server.CommandScheduler} runs them in the order sent, and
 *       {@link io.murmur.redis.server.ReplyStream} writes the replies.
 *   <li>{@link io.murmur.redis.server.Redirects}, {@link io.murmur.redis.server.ProcessPauseDetector} and
 *       {@link io.murmur.redis.server.SocketKeeper} help clients fail over when the node stops, stalls or is killed.
 * </ul>
 */
@NullMarked
package io.murmur.redis.server;

import org.jspecify.annotations.NullMarked;
