package io.murmur.quorum.common;

/**
 * A snapshot of a shard's counters. All except {@code pending} are cumulative since startup.
 *
 * @param reads successful gets, counted per key
 * @param writes successful puts and deletes, counted per key
 * @param digestMismatches reads whose replicas disagreed
 * @param repairs read repair writes sent to stale replicas
 * @param repairsShared reads that joined a repair started by another read of the same key
 * @param hedges hedged requests, sent because a replica was slow
 * @param restamps writes that met a higher version and were resent with a new version
 * @param reroutes operations rerouted after a ring change
 * @param replicaRejections coordinator requests that this shard's replica rejected
 * @param expiredRequests requests dropped because their deadline had passed
 * @param parkedRequests coordinator requests that had to wait for a newer ring or for a backup's snapshots
 * @param overloaded requests rejected because too many were pending
 * @param hintsStored hints stored durably on this node
 * @param hintsRejected hints that could not be stored; anti-entropy repairs those writes
 * @param hintedAcks hints that counted as acknowledgements, in sloppy quorums and at ANY
 * @param backgroundRepairs repair writes sent after a sampled read at ONE had completed
 * @param slowCalls requests that took at least {@link QuorumSettings#slowThreshold}, counted per key
 * @param changes successful atomic operations
 * @param changesFailed failed atomic operations
 * @param changesUnknown atomic operations and SERIAL requests that failed with an unknown outcome
 * @param changeConflicts Paxos proposals that met a higher ballot or a newer cell
 * @param changesCombined atomic operations queued behind others on the same key, to be applied as a batch
 * @param changesInOneTrip proposals that skipped the prepare phase because their ballot was already promised
 * @param ballotsRejected Paxos prepare and accept requests whose ballot this shard's replica rejected
 * @param pending requests in flight
 */
public record QuorumStatistics(
        long reads,
        long writes,
        long readsFailed,
        long writesFailed,
        long digestMismatches,
        long repairs,
        long repairsShared,
        long hedges,
        long restamps,
        long reroutes,
        long replicaRejections,
        long expiredRequests,
        long parkedRequests,
        long overloaded,
        long hintsStored,
        long hintsRejected,
        long hintedAcks,
        long backgroundRepairs,
        long slowCalls,
        long changes,
        long changesFailed,
        long changesUnknown,
        long changeConflicts,
        long changesCombined,
        long changesInOneTrip,
        long ballotsRejected,
        long pending) {}
