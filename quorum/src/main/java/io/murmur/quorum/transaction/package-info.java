/**
 * Transactions over several keys, built from single-key atomic operations. {@link
 * io.murmur.quorum.transaction.TransactionCoordinator} describes and runs the protocol, and a {@link
 * io.murmur.cluster.atomic.TransactionFunction} says what a transaction does. {@link
 * io.murmur.quorum.transaction.BackupValueResolver} resolves the locks in a backup.
 */
@NullMarked
package io.murmur.quorum.transaction;

import org.jspecify.annotations.NullMarked;
