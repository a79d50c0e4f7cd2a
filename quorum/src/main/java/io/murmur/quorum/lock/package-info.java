/**
 * Implements locks, semaphores and rate limiters as atomic operations on one record each
 * (docs/design/clients.md#locks-and-rate-limiters).
 */
@NullMarked
package io.murmur.quorum.lock;

import org.jspecify.annotations.NullMarked;
