/**
 * {@code bench failover}: errors and delays that clients see when a node is lost. {@code FaultyNodes} injects faults,
 * each {@code Worker} sends requests and checks the replies, and {@code WriteGapProbe} times gaps between writes.
 */
@NullMarked
package io.murmur.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
