/** {@code bench zones}: round trips and bytes between zones. */
@NullMarked
package io.murmur.benchmarks.zones;

import org.jspecify.annotations.NullMarked;
