/** Requests to list or count the keys of a cache, and scans of local storage that do not hold up the event loop. */
@NullMarked
package io.murmur.spi.scan;

import org.jspecify.annotations.NullMarked;
