/** {@code bench warm-up}: the cost of starting a JVM, and of a node's first requests. */
@NullMarked
package io.murmur.benchmarks.warmup;

import org.jspecify.annotations.NullMarked;
