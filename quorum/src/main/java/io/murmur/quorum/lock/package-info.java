/** Implements locks, semaphores and rate limiters as atomic operations on one record each (decision 0050). */
@NullMarked
package io.murmur.quorum.lock;

import org.jspecify.annotations.NullMarked;
