package io.murmur.handoff;

import java.util.Map;

/**
 * Hint statistics of a shard. Components are counters since startup unless described as current.
 *
 * @param queued current number of queued hints
 * @param queuedBytes current size of the queued hints
 * @param diskBytes current size of the hint files, including obsolete records and pending writes
 * @param stored hints stored durably
 * @param superseded hints replaced by a newer one for the same key and target
 * @param delivered hints acknowledged by their target
 * @param redirected hints redirected to the key's new replicas
 * @param rejections delivery attempts that the target rejected
 * @param timeouts delivery attempts that timed out
 * @param damagedFiles damaged files found at startup
 * @param dropped dropped hints by reason
 * @param inFlight current number of hints in flight
 * @param partitionsToRepair current number of partitions marked for repair
 */
public record HintStatistics(
        long queued,
        long queuedBytes,
        long diskBytes,
        long stored,
        long superseded,
        long delivered,
        long redirected,
        long rejections,
        long timeouts,
        long damagedFiles,
        Map<DropReason, Long> dropped,
        long inFlight,
        int partitionsToRepair) {

    public long dropped(DropReason reason) {
        return dropped.getOrDefault(reason, 0L);
    }
}
