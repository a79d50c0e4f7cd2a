/** {@code bench cacheable}: compares {@code @Cacheable} hits and locks with Hazelcast, Redisson and Caffeine. */
@NullMarked
package io.murmur.benchmarks.peers.cacheable;

import org.jspecify.annotations.NullMarked;
