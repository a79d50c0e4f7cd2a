/**
 * Observes the commands that a node runs.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.monitor.Statistics} holds the counters, with
 *       {@link io.murmur.redis.monitor.CommandLatencies} for latency and {@link io.murmur.redis.monitor.Throughput} for
 *       rates.
 *   <li>{@link io.murmur.redis.monitor.CommandObserver} passes commands on to the tools that want them:
 *       {@link io.murmur.redis.monitor.Monitors} and {@link io.murmur.redis.monitor.HotKeys}.
 *   <li>{@link io.murmur.redis.monitor.KeyAccesses} counts the keys of all commands in the hot-key sketch.
 *   <li>{@link io.murmur.redis.monitor.CommandAudit} records logins, denials and administration in the audit log.
 *   <li>{@link io.murmur.redis.monitor.SlowLog} lists the slow requests of both protocols
 *       ({@link io.murmur.redis.monitor.SlowRequest}), and feeds {@link io.murmur.redis.monitor.LatencyMonitor}.
 * </ul>
 */
@NullMarked
package io.murmur.redis.monitor;

import org.jspecify.annotations.NullMarked;
