package io.murmur.antientropy;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilding of what a damaged file took, from the other owners (invariant 8): as if this node caught up with the partition
 * anew. What this node does not own any more needs nothing: should it become an owner again, it will catch up.
 */
final class Rebuilds {

    private static final Logger LOG = LoggerFactory.getLogger(Rebuilds.class);

    private final SyncContext context;
    private final BiConsumer<Integer, Consumer<BootstrapTask.Outcome>> catchUp;
    private final Set<Integer> running = new HashSet<>();
    private int failures;

    /**
     * @param catchUp catches up with a partition
     */
    Rebuilds(SyncContext context, BiConsumer<Integer, Consumer<BootstrapTask.Outcome>> catchUp) {
        this.context = context;
        this.catchUp = catchUp;
    }

    void start() {
        context.environment().replica().rebuild().whenDue(this::beginIfDue);
    }

    void beginIfDue() {
        OwnReplica replica = context.environment().replica();
        Ring ring = context.environment().ring().current();
        int step = context.settings().shards();
        for (int partition = context.settings().shard(); partition < ring.partitions(); partition += step) {
            int first = ring.firstSlot(partition);
            int last = first + ring.slotsPerPartition() - 1;
            if (running.contains(partition) || !replica.isDamaged(first, last)) {
                continue;
            }
            if (ring.isOwner(context.environment().self(), partition, ring.replicas())) {
                rebuild(ring, partition);
            } else {
                replica.rebuild().done(first, last, () -> {});
            }
        }
    }

    private void rebuild(Ring ring, int partition) {
        running.add(partition);
        List<NodeId> ofOneReplica =
                ring.owners(partition, context.replicas().counts().get(0));
        if (ofOneReplica.equals(List.of(context.environment().self()))) {
            LOG.error(
                    "partition {}: a damaged file took keys of caches with one replica, which are nowhere else. Its slots are refused"
                            + " for good; to give those keys up, have this node replaced, or start it on an empty data folder",
                    partition);
        }
        catchUp.accept(partition, outcome -> {
            running.remove(partition);
            switch (outcome) {
                case BootstrapTask.CaughtUp ignored -> {
                    failures = 0;
                    LOG.info("partition {} has been rebuilt", partition);
                }
                case BootstrapTask.Failed failed -> {
                    LOG.warn("partition {} is not rebuilt yet: {}", partition, failed.reason());
                    context.environment().timers().after(context.backoff().after(failures++), this::beginIfDue);
                }
            }
        });
    }

    int running() {
        return running.size();
    }
}
