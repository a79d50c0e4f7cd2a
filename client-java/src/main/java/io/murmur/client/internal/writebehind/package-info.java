/** Writes a cache's changes to a database in the background. */
@NullMarked
package io.murmur.client.internal.writebehind;

import org.jspecify.annotations.NullMarked;
