/** The framing, without a network. */
@NullMarked
package io.murmur.transport;

import org.jspecify.annotations.NullMarked;
