package io.murmur.antientropy;

import io.murmur.cluster.Backoff;

/**
 * Parts that all repairs of a shard share.
 *
 * @param intake of what owners have of one another
 * @param catchUpIntake of what one who catches up has of them
 * @param scan of what this node holds, damaged slots included
 * @param summaries of what this node holds and is whole
 * @param scannedSummaries of what is damaged
 */
record SyncContext(
        SyncEnvironment environment,
        SyncSettings settings,
        CacheReplicas replicas,
        Backoff backoff,
        Throttle throttle,
        Intake intake,
        Intake catchUpIntake,
        SteppedScan scan,
        SlotSummaries summaries,
        SlotSummaries scannedSummaries,
        SyncCounters counters) {}
