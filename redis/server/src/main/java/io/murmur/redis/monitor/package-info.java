/**
 * Tools of operators that watch what Redis clients do at a node.
 *
 * <ul>
 *   <li>{@link io.murmur.node.redis.watch.CommandWatch}: hears of the commands, and has the tools hear of those that they want.
 *   <li>{@link io.murmur.node.redis.watch.SlowLog}, {@link io.murmur.node.redis.watch.LatencyMonitor}: the slow ones; {@link
 *       io.murmur.node.redis.watch.Monitors}: all, shown to connections; {@link io.murmur.node.redis.watch.HotKeys}: the keys that cost most;
 *       {@link io.murmur.node.redis.watch.AclLog}: what was refused to whom.
 *   <li>{@link io.murmur.node.redis.watch.CommandTimes}, {@link io.murmur.node.redis.watch.Throughput}: how long commands take, and how many there are.
 * </ul>
 */
@NullMarked
package io.murmur.node.redis.watch;

import org.jspecify.annotations.NullMarked;
