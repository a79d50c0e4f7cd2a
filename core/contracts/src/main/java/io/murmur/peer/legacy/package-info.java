/** Supports the formats of older releases. */
@NullMarked
package io.murmur.peer.legacy;

import org.jspecify.annotations.NullMarked;
