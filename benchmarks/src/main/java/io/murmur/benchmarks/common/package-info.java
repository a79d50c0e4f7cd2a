/** Code shared by the benchmarks: starts Murmur and Redis processes, and writes result files. */
@NullMarked
package io.murmur.benchmarks.common;

import org.jspecify.annotations.NullMarked;
