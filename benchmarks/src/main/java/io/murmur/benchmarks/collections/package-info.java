/** {@code bench collections}: how the latency and the disk writes of a command depend on the collection's size. */
@NullMarked
package io.murmur.benchmarks.collections;

import org.jspecify.annotations.NullMarked;
