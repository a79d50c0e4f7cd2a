package io.murmur.handoff;

import io.murmur.model.Backoff;
import io.murmur.model.Counters;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The components shared by all hint targets of a shard.
 *
 * @param lastFileNumber the last file number used. It is shared, so that a target that is removed and added again never
 *     reuses a number, and atomic, because I/O threads create the files
 */
record HintContext(
        HintEnvironment environment,
        HintSettings settings,
        HintWindow window,
        Backoff backoff,
        Counters<HintCounter> counters,
        Counters<DropReason> drops,
        HintUsage usage,
        PartitionsToRepair toRepair,
        AtomicLong lastFileNumber) {

    static HintContext of(HintEnvironment environment, HintSettings settings, PartitionsToRepair toRepair) {
        HintDeliverySettings delivery = settings.delivery();
        return new HintContext(
                environment,
                settings,
                new HintWindow(settings.window().toMillis()),
                Backoff.doubling(delivery.minBackoff(), delivery.maxBackoff()).withJitter(environment.random()),
                new Counters<>(HintCounter.class),
                new Counters<>(DropReason.class),
                new HintUsage(),
                toRepair,
                new AtomicLong());
    }

    long nowNanos() {
        return environment.clock().monotonicNanos();
    }

    int partitionOf(Key key) {
        return environment.ring().current().partitionOf(key.slot());
    }

    long wallMillis() {
        return environment.clock().wallMillis();
    }

    /** Counts a dropped hint and marks its partition for repair. */
    void recordDrop(int partition, DropReason reason) {
        drops.increment(reason);
        toRepair.add(partition);
    }

    /**
     * Counts a damaged file, and marks all of its target's partitions for repair. The lost keys are unknown, and the file
     * may date from a different shard count.
     */
    void recordDamagedFile(NodeId target) {
        counters.increment(HintCounter.DAMAGED_FILES);
        Ring ring = environment.ring().current();
        boolean isMember = ring.member(target) != null;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (!isMember || ring.isOwner(target, partition, ring.replicas())) {
                toRepair.add(partition);
            }
        }
    }
}
