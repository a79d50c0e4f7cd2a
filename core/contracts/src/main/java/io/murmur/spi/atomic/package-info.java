/**
 * The API of atomic operations, shared by the modules that define such operations and the one that executes them. A
 * {@link io.murmur.spi.atomic.UpdateFunction} changes one key, a
 * {@link io.murmur.spi.atomic.TransactionFunction} changes several keys, and
 * {@link io.murmur.spi.atomic.CasOutcome} is the result of either.
 */
@NullMarked
package io.murmur.spi.atomic;

import org.jspecify.annotations.NullMarked;
