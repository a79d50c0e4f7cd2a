/** Implements locks, semaphores and rate limiters. */
@NullMarked
package io.murmur.client.internal.permit;

import org.jspecify.annotations.NullMarked;
