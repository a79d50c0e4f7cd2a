/** A cluster of one node for tests: {@link io.murmur.testsupport.EmbeddedMurmur} in their own process, {@link io.murmur.testsupport.MurmurContainer} in a container. */
@NullMarked
package io.murmur.testsupport;

import org.jspecify.annotations.NullMarked;
