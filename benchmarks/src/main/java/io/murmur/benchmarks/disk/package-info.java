/** {@code ./murmur bench disk}: the bytes that a node writes to disk in a bulk load. */
@NullMarked
package io.murmur.benchmarks.disk;

import org.jspecify.annotations.NullMarked;
