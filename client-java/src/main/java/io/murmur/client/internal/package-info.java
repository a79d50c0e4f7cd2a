/** Implements the entry points of the API, and connects the sub-packages. Applications must not use these packages. */
@NullMarked
package io.murmur.client.internal;

import org.jspecify.annotations.NullMarked;
