/** {@code ./murmur bench growth}: how the cost of background work grows with the data. */
@NullMarked
package io.murmur.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
