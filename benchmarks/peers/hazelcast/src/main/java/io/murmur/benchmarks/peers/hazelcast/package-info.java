/** The Hazelcast member and client processes of {@code bench peers}. */
@NullMarked
package io.murmur.benchmarks.peers.hazelcast;

import org.jspecify.annotations.NullMarked;
