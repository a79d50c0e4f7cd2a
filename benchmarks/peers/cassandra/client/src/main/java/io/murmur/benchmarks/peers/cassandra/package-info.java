/** The Cassandra client of {@code bench peers}. */
@NullMarked
package io.murmur.benchmarks.peers.cassandra;

import org.jspecify.annotations.NullMarked;
