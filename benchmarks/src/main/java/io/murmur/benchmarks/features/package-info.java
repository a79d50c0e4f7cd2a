/**
 * {@code bench features} and {@code bench cost}: start the servers, let them take turns at the rows of the package
 * {@code loads}, and report the results.
 */
@NullMarked
package io.murmur.benchmarks.features;

import org.jspecify.annotations.NullMarked;
