/**
 * Single-node clusters for tests: {@link io.murmur.testsupport.EmbeddedMurmur} runs in the test's JVM, and
 * {@link io.murmur.testsupport.MurmurContainer} in a container.
 */
@NullMarked
package io.murmur.testsupport;

import org.jspecify.annotations.NullMarked;
