/**
 * {@code ./murmur demo}: runs a local cluster under load, kills a node and verifies that no acknowledged write was
 * lost. {@link io.murmur.cli.demo.DevCommand} runs such a cluster for development.
 * <ul>
 *   <li>{@link io.murmur.cli.demo.DemoCommand} drives the demo, and {@link io.murmur.cli.demo.LocalCluster} manages
 *       the node processes.
 *   <li>{@link io.murmur.cli.demo.CacheAsideReplay} runs an {@link io.murmur.cli.demo.AccessTrace} as a cache-aside
 *       workload.
 *   <li>{@link io.murmur.cli.demo.NodeJoinStep} adds a node, and {@link io.murmur.cli.demo.NodeCrashStep} kills and
 *       restarts one.
 *   <li>{@link io.murmur.cli.demo.ReadBackCheck} verifies the data at the end.
 * </ul>
 */
@NullMarked
package io.murmur.cli.demo;

import org.jspecify.annotations.NullMarked;
