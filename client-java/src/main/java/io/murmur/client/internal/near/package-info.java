/** In-process caches with bounded staleness. */
@NullMarked
package io.murmur.client.internal.near;

import org.jspecify.annotations.NullMarked;
