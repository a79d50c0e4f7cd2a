/** {@code bench cost}: CPU time per Redis command, compared with Valkey and with another build of Murmur. */
@NullMarked
package io.murmur.benchmarks.cost;

import org.jspecify.annotations.NullMarked;
