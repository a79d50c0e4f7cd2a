/** MULTI, EXEC and WATCH: {@link io.murmur.node.redis.transaction.TransactionCommands}. */
@NullMarked
package io.murmur.node.redis.transaction;

import org.jspecify.annotations.NullMarked;
