/** The rules of locks, semaphores and rate limiters that clients, nodes and the simulator share. */
@NullMarked
package io.murmur.protocol.permit;

import org.jspecify.annotations.NullMarked;
