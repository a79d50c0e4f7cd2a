/** {@code bench cacheable}: compares {@code @Cacheable} hits with Murmur, Hazelcast, Redisson and Caffeine. */
@NullMarked
package io.murmur.benchmarks.peers.cacheable;

import org.jspecify.annotations.NullMarked;
