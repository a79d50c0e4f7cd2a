/** {@code bench hit-ratio}: hit ratio of size-limited caches on real traces, compared with Caffeine and Redis. */
@NullMarked
package io.murmur.benchmarks.hitratio;

import org.jspecify.annotations.NullMarked;
