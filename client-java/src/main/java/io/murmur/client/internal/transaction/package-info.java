/** Transactions. Start with {@link io.murmur.client.internal.transaction.TransactionRunner}. */
@NullMarked
package io.murmur.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
