/**
 * Management of a running node, outside the path of reads and writes.
 *
 * <ul>
 *   <li>{@link io.murmur.node.control.ControlLoop}: runs gossip and ring changes on the control loop.
 *   <li>{@link io.murmur.node.control.Readiness}: reports whether the node can serve clients.
 *   <li>{@link io.murmur.node.control.LoadMeter}: measures the request rate and latency that gossip publishes.
 *   <li>{@link io.murmur.node.control.CacheAdmin}: creates, changes, clears and drops caches.
 *   <li>{@link io.murmur.node.control.PrefixRemovals}: deletes all keys with a given prefix, in the background.
 * </ul>
 */
@NullMarked
package io.murmur.node.control;

import org.jspecify.annotations.NullMarked;
