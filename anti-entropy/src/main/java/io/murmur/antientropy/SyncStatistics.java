package io.murmur.antientropy;

/**
 * Anti-entropy statistics of a shard. Components before {@code serving} are counters since startup; the rest are
 * gauges.
 *
 * @param bytesReceived estimated bytes of cells and digests in replies received
 * @param bytesSent estimated bytes of cells and digests in replies sent
 * @param entriesReceived cells pulled, including duplicates
 * @param entriesSent cells that other nodes pulled from this node
 * @param keysRepaired received cells, pulled or pushed, that became or matched the local cell
 * @param pagesReceived successful replies received
 * @param pagesSent successful replies sent
 * @param requestsRejected incoming requests rejected
 * @param requestsExpired incoming requests dropped after their deadline
 * @param entriesPushed cells pushed to other replicas and acknowledged
 * @param bytesPushed estimated size of the pushed cells
 * @param pushedEntriesReceived cells that other replicas pushed to this node
 * @param staleKeysDeleted stale local cells deleted during catch-ups because the replicas had purged their keys
 * @param partitionsCompleted partition repairs led by this node that completed on all replicas
 * @param partitionsIncomplete partition repairs led by this node that failed or missed a replica
 * @param partitionsDiffering partition repairs led by this node that found a difference
 * @param keysRepairedByRounds cells repaired on any replica by rounds that this node led
 * @param serving incoming requests being served or waiting for a newer ring
 * @param catchUps running catch-ups
 * @param rounds running repair rounds
 * @param rebuilds damaged partitions being rebuilt
 * @param knownSlots slots with a cached digest, out of 16384 across all shards
 * @param longestUnsyncedMillis the longest time that any partition has gone without a completed repair
 */
public record SyncStatistics(
        long bytesReceived,
        long bytesSent,
        long entriesReceived,
        long entriesSent,
        long keysRepaired,
        long pagesReceived,
        long pagesSent,
        long requestsRejected,
        long requestsExpired,
        long entriesPushed,
        long bytesPushed,
        long pushedEntriesReceived,
        long staleKeysDeleted,
        long partitionsCompleted,
        long partitionsIncomplete,
        long partitionsDiffering,
        long keysRepairedByRounds,
        int serving,
        int catchUps,
        int rounds,
        int rebuilds,
        int knownSlots,
        long longestUnsyncedMillis) {}
