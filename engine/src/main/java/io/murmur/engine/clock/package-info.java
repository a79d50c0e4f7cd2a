/**
 * Protects versions, expiry and purging from wrong system clocks (docs/design/replication.md#cluster-time).
 *
 * <ul>
 *   <li>{@link io.murmur.engine.clock.ClusterClock} provides the cluster time, which ignores steps of the system clock.
 *   <li>{@link io.murmur.engine.clock.ClockMonitor} compares clocks with peers, and adjusts the cluster time.
 * </ul>
 */
@NullMarked
package io.murmur.engine.clock;

import org.jspecify.annotations.NullMarked;
