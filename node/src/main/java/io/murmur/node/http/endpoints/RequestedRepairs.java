package io.murmur.node.http.endpoints;

import io.murmur.antientropy.RepairOutcome;
import io.murmur.engine.EngineShard;
import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Runs operator-requested repairs and tracks their progress. Call on the HTTP event loop; shards publish progress from
 * their own event loops.
 */
final class RequestedRepairs {

    /** Maximum number of concurrent repairs. Each shard repairs one batch at a time, so more would not be faster. */
    static final int MAX_CONCURRENT = 4;

    private static final int MAX_REMEMBERED = 16;

    /** Partitions that a shard repairs between progress updates. */
    private static final int BATCH_SIZE = 16;

    /**
     * Repair results for a set of partitions.
     *
     * @param completed number of partitions whose replicas are now all in sync
     * @param incomplete the other partitions, grouped by reason
     * @param differing number of partitions whose replicas differed
     * @param keysPulled cells copied to this node
     * @param keysPushed cells copied to other replicas
     */
    record Totals(
            int completed, Map<String, List<Integer>> incomplete, int differing, long keysPulled, long keysPushed) {

        static final Totals EMPTY = new Totals(0, Map.of(), 0, 0, 0);

        Totals plus(Totals other) {
            Map<String, List<Integer>> merged = new TreeMap<>();
            for (Map<String, List<Integer>> one : List.of(incomplete, other.incomplete)) {
                one.forEach((reason, some) -> merged.computeIfAbsent(reason, ignored -> new ArrayList<>())
                        .addAll(some));
            }
            return new Totals(
                    completed + other.completed,
                    merged,
                    differing + other.differing,
                    keysPulled + other.keysPulled,
                    keysPushed + other.keysPushed);
        }

        int done() {
            return completed + incomplete.values().stream().mapToInt(List::size).sum();
        }
    }

    /**
     * One requested repair and its progress.
     *
     * @param sums the results by shard; each shard replaces its own element on its event loop
     */
    record Repair(long id, int partitions, AtomicReferenceArray<Totals> sums) {

        Totals totals() {
            Totals sum = Totals.EMPTY;
            for (int shard = 0; shard < sums.length(); shard++) {
                sum = sum.plus(sums.get(shard));
            }
            return sum;
        }

        boolean isFinished() {
            return totals().done() >= partitions;
        }
    }

    private final NodeId self;
    private final Caches caches;
    private final List<EngineShard> shards;
    private final LinkedHashMap<Long, Repair> repairs = new LinkedHashMap<>();
    /** Starts at a random value, so that an id from before a restart does not match a new repair. */
    private long lastId = ThreadLocalRandom.current().nextLong(1L << 40);

    /**
     * Creates the repair tracker of a node.
     *
     * @param caches the cache definitions, used to explain why a partition was not repaired
     */
    RequestedRepairs(NodeId self, Caches caches, List<EngineShard> shards) {
        this.self = self;
        this.caches = caches;
        this.shards = shards;
    }

    /** Starts a repair. Returns null if too many repairs are in progress. */
    @Nullable
    Repair start(RepairRequest request, Ring ring) {
        if (repairs.values().stream().filter(one -> !one.isFinished()).count() >= MAX_CONCURRENT) {
            return null;
        }
        pruneFinished();
        Totals[] sums = Collections.nCopies(shards.size(), Totals.EMPTY).toArray(Totals[]::new);
        Repair repair = new Repair(++lastId, request.partitions().size(), new AtomicReferenceArray<>(sums));
        repairs.put(repair.id(), repair);
        for (EngineShard shard : shards) {
            List<Integer> shardPartitions = request.partitions().stream()
                    .filter(partition -> partition % shards.size() == shard.index())
                    .toList();
            shard.loop().execute(() -> compare(shard, repair, shardPartitions, request.isFull(), ring));
        }
        return repair;
    }

    private void pruneFinished() {
        List<Long> finished = repairs.values().stream()
                .filter(Repair::isFinished)
                .map(Repair::id)
                .toList();
        finished.stream()
                .limit(Math.max(0, finished.size() - MAX_REMEMBERED + 1))
                .forEach(repairs::remove);
    }

    @Nullable
    Repair repair(long id) {
        return repairs.get(id);
    }

    /** Repairs the remaining partitions batch by batch. Runs on the shard's event loop. */
    private void compare(EngineShard shard, Repair repair, List<Integer> remaining, boolean isFull, Ring ring) {
        if (remaining.isEmpty()) {
            return;
        }
        int batchSize = Math.min(BATCH_SIZE, remaining.size());
        shard.sync().repair(remaining.subList(0, batchSize), isFull, outcome -> {
            repair.sums.set(shard.index(), repair.sums.get(shard.index()).plus(sum(outcome, shard, ring)));
            compare(shard, repair, remaining.subList(batchSize, remaining.size()), isFull, ring);
        });
    }

    private Totals sum(RepairOutcome outcome, EngineShard shard, Ring ring) {
        Map<String, List<Integer>> incomplete = new TreeMap<>();
        for (int partition : outcome.incomplete()) {
            incomplete
                    .computeIfAbsent(reason(partition, outcome, shard, ring), ignored -> new ArrayList<>())
                    .add(partition);
        }
        return new Totals(
                outcome.completed().size(),
                incomplete,
                outcome.differing(),
                outcome.keysPulled(),
                outcome.keysPushed());
    }

    /**
     * Returns the reason for an incomplete repair: the state of the cluster, or else the problem that the repair has met.
     */
    private String reason(int partition, RepairOutcome outcome, EngineShard shard, Ring ring) {
        List<NodeId> owners = ring.owners(partition);
        if (!owners.contains(self)) {
            return "the contacted node does not own the partition";
        }
        if (shard.quorum().context().environment().ring().current().ownershipEpoch(partition) > ring.epoch()) {
            return "the owners of the partition changed during the repair; repeat it";
        }
        int minReplicas =
                caches.all().stream().mapToInt(CacheSettings::replicas).min().orElse(1);
        if (!ring.owners(partition, minReplicas).contains(self)) {
            return "the contacted node is not a replica for every cache, so it cannot coordinate the repair";
        }
        List<String> unreachable = owners.stream()
                .filter(owner -> !shard.isAlive(owner))
                .map(owner -> "'" + Ring.nameOf(ring, owner) + "'")
                .toList();
        return unreachable.isEmpty()
                ? outcome.problems()
                        .getOrDefault(partition, "a replica was unreachable, or the ring changed during the repair")
                : "unreachable: " + String.join(", ", unreachable);
    }
}
