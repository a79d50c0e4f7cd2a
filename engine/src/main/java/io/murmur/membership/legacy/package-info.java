/** Reads the rings in data directories of earlier releases. */
@NullMarked
package io.murmur.membership.legacy;

import org.jspecify.annotations.NullMarked;
