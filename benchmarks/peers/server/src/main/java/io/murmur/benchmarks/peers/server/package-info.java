/** Lifecycle code shared by the server processes of {@code bench peers}. */
@NullMarked
package io.murmur.benchmarks.peers.server;

import org.jspecify.annotations.NullMarked;
