/** {@code ./murmur bench import}: the time that {@code murmur import} takes. */
@NullMarked
package io.murmur.benchmarks.rdb;

import org.jspecify.annotations.NullMarked;
