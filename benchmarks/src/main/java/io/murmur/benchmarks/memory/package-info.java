/** {@code bench memory}: resident memory per record, compared with Redis or Valkey. */
@NullMarked
package io.murmur.benchmarks.memory;

import org.jspecify.annotations.NullMarked;
