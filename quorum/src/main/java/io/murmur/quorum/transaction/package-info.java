/**
 * Transactions over several keys. {@link io.murmur.quorum.transaction.TransactionCoordinator} batches the requests,
 * {@code Transaction} describes the protocol and its phases, and a {@link io.murmur.spi.atomic.TransactionFunction}
 * says what a request does.
 */
@NullMarked
package io.murmur.quorum.transaction;

import org.jspecify.annotations.NullMarked;
