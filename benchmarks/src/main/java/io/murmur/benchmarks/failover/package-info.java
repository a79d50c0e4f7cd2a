/**
 * {@code bench failover}: errors and delays that clients see when a node is lost. {@code FaultyNodes} injects the
 * faults, each {@code Worker} sends requests and checks the replies, and {@code Probe} measures gaps between writes.
 */
@NullMarked
package io.murmur.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
