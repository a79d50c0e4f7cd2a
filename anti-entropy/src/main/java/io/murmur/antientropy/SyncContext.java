package io.murmur.antientropy;

import io.murmur.cluster.Backoff;
import io.murmur.cluster.Throttle;
import io.murmur.cluster.scan.SteppedScan;

/**
 * The components shared by all repairs and catch-ups of a shard.
 *
 * @param writer stores cells received during repairs
 * @param catchUpWriter stores cells received during catch-ups
 * @param scan scans local data, including damaged slots
 * @param summaries provides the digests of intact slots
 * @param scannedSummaries provides the digests of damaged slots
 */
record SyncContext(
        SyncEnvironment environment,
        SyncSettings settings,
        ReplicationFactors replicas,
        Backoff backoff,
        Throttle throttle,
        RepairWriter writer,
        RepairWriter catchUpWriter,
        SteppedScan scan,
        SlotDigestProvider summaries,
        SlotDigestProvider scannedSummaries,
        SyncCounters counters) {}
