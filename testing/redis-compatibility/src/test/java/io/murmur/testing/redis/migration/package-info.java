/** Runs {@code murmur migrate} as a process between real Redis or Valkey servers and Murmur, under writes and faults. */
@NullMarked
package io.murmur.testing.redis.migration;

import org.jspecify.annotations.NullMarked;
