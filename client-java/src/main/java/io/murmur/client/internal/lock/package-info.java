/** Implements locks, semaphores and rate limiters. */
@NullMarked
package io.murmur.client.internal.lock;

import org.jspecify.annotations.NullMarked;
