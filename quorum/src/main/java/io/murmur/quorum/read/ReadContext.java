package io.murmur.quorum.read;

import io.murmur.model.stats.RetryBudget;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.CasCoordinator;

/**
 * The state that all reads of one shard share.
 *
 * @param atomics runs the reads that must be ordered with atomic operations
 * @param timeoutNanos the longest time that a read may take
 */
record ReadContext(
        CallContext context,
        CasCoordinator atomics,
        ReplicaChoice.Chooser chooser,
        RetryBudget hedgeLimiter,
        ReadRepair.Registry repairs,
        long timeoutNanos) {}
