/** Tests of framing, buffering and memory limits. */
@NullMarked
package io.murmur.transport;

import org.jspecify.annotations.NullMarked;
