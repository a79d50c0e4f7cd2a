/** {@code bench near}: invalidation delay and read load of near caches. */
@NullMarked
package io.murmur.benchmarks.near;

import org.jspecify.annotations.NullMarked;
