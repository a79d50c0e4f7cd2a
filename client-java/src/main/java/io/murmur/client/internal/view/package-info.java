/** Implements the map, set, sorted-set and queue views. */
@NullMarked
package io.murmur.client.internal.view;

import org.jspecify.annotations.NullMarked;
