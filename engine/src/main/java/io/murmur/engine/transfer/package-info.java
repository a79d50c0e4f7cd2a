/**
 * Moves the pages of large collections between a cluster and the {@code backup} and {@code import} commands.
 * {@link io.murmur.protocol.ClientRequest.Transfer} defines the protocol.
 */
@NullMarked
package io.murmur.engine.transfer;

import org.jspecify.annotations.NullMarked;
