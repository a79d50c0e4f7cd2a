/**
 * The loads of {@code bench features} and {@code bench cost}, which a {@code LoadDriver} process sends to one server.
 * To add a load, add a {@code Row} to the class of its interface, such as {@code StringRows} or {@code JavaCacheRows}.
 */
@NullMarked
package io.murmur.benchmarks.loads;

import org.jspecify.annotations.NullMarked;
