package io.murmur.antientropy;

import io.murmur.model.Backoff;
import io.murmur.spi.Throttle;
import java.util.function.LongSupplier;

/**
 * The components shared by all repairs and catch-ups of a shard.
 *
 * @param writer stores cells received during repairs
 * @param catchUpWriter stores cells of any age, during catch-ups and after a {@link ReplicaVote}
 * @param scan scans intact slots
 * @param damageTolerantScan also scans the cells that remain in damaged slots
 * @param purgeLimit see {@link SyncShard#limitPurges}
 */
record SyncContext(
        SyncEnvironment environment,
        SyncSettings settings,
        ReplicationFactors replicas,
        Backoff backoff,
        Throttle throttle,
        RepairWriter writer,
        RepairWriter catchUpWriter,
        BulkCopyQueue bulkCopies,
        SelectiveScan scan,
        SelectiveScan damageTolerantScan,
        UnrepairedCells unrepaired,
        LongSupplier purgeLimit,
        SyncCounters counters) {}
