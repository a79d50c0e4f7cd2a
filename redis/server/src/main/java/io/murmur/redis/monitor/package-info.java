/**
 * Tools of operators that watch what Redis clients do at a node.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.monitor.CommandWatch}: hears of the commands, and has the tools hear of those that they want.
 *   <li>{@link io.murmur.redis.monitor.SlowLog}, {@link io.murmur.redis.monitor.LatencyMonitor}: the slow ones; {@link
 *       io.murmur.redis.monitor.Monitors}: all, shown to connections; {@link io.murmur.redis.monitor.HotKeys}: the keys that cost most;
 *       {@link io.murmur.redis.monitor.AclLog}: what was refused to whom.
 *   <li>{@link io.murmur.redis.monitor.CommandTimes}, {@link io.murmur.redis.monitor.Throughput}: how long commands take, and how many there are.
 * </ul>
 */
@NullMarked
package io.murmur.redis.monitor;

import org.jspecify.annotations.NullMarked;
