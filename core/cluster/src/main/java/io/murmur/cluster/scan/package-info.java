/** Reads ranges of local storage without holding up the event loop. */
@NullMarked
package io.murmur.cluster.scan;

import org.jspecify.annotations.NullMarked;
