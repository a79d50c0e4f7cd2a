@NullMarked
package io.murmur.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
