/** {@code bench cacheable}: compares the Java client with Hazelcast, Redisson and Caffeine in a Spring application. */
@NullMarked
package io.murmur.benchmarks.peers.cacheable;

import org.jspecify.annotations.NullMarked;
