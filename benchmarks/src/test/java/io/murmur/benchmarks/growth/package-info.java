@NullMarked
package io.murmur.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
