/** Translates cache operations into requests, and replies into results. */
@NullMarked
package io.murmur.client.internal.cache;

import org.jspecify.annotations.NullMarked;
