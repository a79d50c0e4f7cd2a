/**
 * Estimates the number of distinct elements. {@link io.murmur.datatypes.hyperloglog.HyperLogLog} uses the hash function
 * and the string format of Redis, so values from both systems can be merged.
 */
@NullMarked
package io.murmur.datatypes.hyperloglog;

import org.jspecify.annotations.NullMarked;
