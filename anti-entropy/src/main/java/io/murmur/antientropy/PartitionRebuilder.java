package io.murmur.antientropy;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores data lost to a damaged file by running a catch-up of each affected partition (invariant 8). Partitions that
 * this node no longer owns are skipped, because regaining ownership triggers a catch-up anyway.
 */
final class PartitionRebuilder {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionRebuilder.class);

    private final SyncContext context;
    private final BiConsumer<Integer, Consumer<BootstrapTask.BootstrapResult>> catchUp;
    private final Set<Integer> running = new HashSet<>();
    private final Set<Integer> acceptedLosses = new HashSet<>();
    private int failures;

    /**
     * Creates the rebuilder of one shard's damaged partitions.
     *
     * @param catchUp starts the catch-up of a partition
     */
    PartitionRebuilder(SyncContext context, BiConsumer<Integer, Consumer<BootstrapTask.BootstrapResult>> catchUp) {
        this.context = context;
        this.catchUp = catchUp;
    }

    void start() {
        context.environment().replica().rebuild().onRebuildNeeded(this::startIfDue);
    }

    void startIfDue() {
        RepairStorage replica = context.environment().replica();
        Ring ring = context.environment().ring().current();
        int step = context.settings().shards();
        List<Integer> notOwned = new ArrayList<>();
        for (int partition = context.settings().shard(); partition < ring.partitions(); partition += step) {
            int first = ring.firstSlot(partition);
            int last = first + ring.slotsPerPartition() - 1;
            if (!replica.isDamaged(first, last)) {
                acceptedLosses.remove(partition);
                continue;
            }
            if (running.contains(partition)) {
                continue;
            }
            if (ring.isOwner(context.environment().self(), partition, ring.replicas())) {
                rebuild(ring, partition);
            } else {
                acceptedLosses.remove(partition);
                notOwned.add(partition);
            }
        }
        // After a rollback, the sources may still reveal a newer ring in which this node owns these partitions.
        if (running.isEmpty()) {
            for (int partition : notOwned) {
                int first = ring.firstSlot(partition);
                replica.rebuild().markRebuilt(first, first + ring.slotsPerPartition() - 1, () -> {});
            }
        }
    }

    private void rebuild(Ring ring, int partition) {
        running.add(partition);
        List<NodeId> smallestReplicaSet =
                ring.owners(partition, context.replicas().counts().get(0));
        if (smallestReplicaSet.equals(List.of(context.environment().self()))) {
            LOG.error(
                    "partition {}: a damaged file held the only copy of keys in single-replica caches."
                            + " Requests for its slots are rejected. To accept the data loss,"
                            + " run './murmur accept-loss'",
                    partition);
        }
        catchUp.accept(partition, outcome -> {
            running.remove(partition);
            switch (outcome) {
                case BootstrapTask.CaughtUp ignored -> {
                    failures = 0;
                    acceptedLosses.remove(partition);
                    LOG.info("partition {} has been rebuilt", partition);
                    if (running.isEmpty()) {
                        startIfDue();
                    }
                }
                case BootstrapTask.Failed failed -> {
                    LOG.warn("rebuild of partition {} failed and will be retried: {}", partition, failed.reason());
                    context.environment().timers().after(context.backoff().after(failures++), this::startIfDue);
                }
            }
        });
    }

    int running() {
        return running.size();
    }

    /** Accepts the loss in each partition that is damaged now, until that partition is rebuilt. */
    void acceptLoss() {
        startIfDue();
        acceptedLosses.addAll(running);
    }

    boolean isLossAccepted(int partition) {
        return acceptedLosses.contains(partition);
    }
}
