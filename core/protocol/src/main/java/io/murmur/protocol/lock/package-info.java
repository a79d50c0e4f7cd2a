/** The rules of locks, semaphores and rate limiters that clients, nodes and the simulator share. */
@NullMarked
package io.murmur.protocol.lock;

import org.jspecify.annotations.NullMarked;
