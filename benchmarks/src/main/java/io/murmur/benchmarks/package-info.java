/** The entry point of {@code ./murmur bench}. Each benchmark has its own subpackage; see docs/benchmarks.md. */
@NullMarked
package io.murmur.benchmarks;

import org.jspecify.annotations.NullMarked;
