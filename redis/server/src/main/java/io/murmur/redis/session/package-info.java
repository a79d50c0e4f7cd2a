/**
 * The state of one client connection, and the commands that run in it. Mutable classes are confined to the connection's
 * event loop.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.session.ClientSession} holds the user, the cache, the consistency
 *       {@link io.murmur.redis.session.Levels}, the {@link io.murmur.redis.session.QueuedTransaction}, the
 *       {@link io.murmur.redis.session.Subscriptions} and the {@link io.murmur.redis.session.TrackingState} state.
 *       {@link io.murmur.redis.session.ClientInfo} is its line in {@code CLIENT LIST}.
 *   <li>{@link io.murmur.redis.session.Command} is a row of the {@link io.murmur.redis.session.CommandTable}
 *       with its handler. A request that has passed all checks is a
 *       {@link io.murmur.redis.session.ResolvedCommand}, and its handler receives a
 *       {@link io.murmur.redis.session.CommandCall}.
 *   <li>Inside a transaction or a script, a call works on a {@link io.murmur.redis.session.StagingArea} and is counted
 *       by a {@link io.murmur.redis.session.CommandRecorder}.
 * </ul>
 */
@NullMarked
package io.murmur.redis.session;

import org.jspecify.annotations.NullMarked;
