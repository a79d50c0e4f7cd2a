/** {@code bench jmh}: microbenchmarks of the message codec and of storage reads and writes. */
@NullMarked
package io.murmur.benchmarks.jmh;

import org.jspecify.annotations.NullMarked;
