/** The Infinispan member and client processes of {@code bench peers}. */
@NullMarked
package io.murmur.benchmarks.peers.infinispan;

import org.jspecify.annotations.NullMarked;
