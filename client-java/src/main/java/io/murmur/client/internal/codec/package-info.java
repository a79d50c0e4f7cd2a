/** The built-in codecs. */
@NullMarked
package io.murmur.client.internal.codec;

import org.jspecify.annotations.NullMarked;
