@NullMarked
package io.murmur.benchmarks.callers;

import org.jspecify.annotations.NullMarked;
