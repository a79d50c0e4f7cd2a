package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.murmur.antientropy.SyncCounter;
import io.murmur.antientropy.SyncShard;
import io.murmur.engine.EngineShard;
import io.murmur.gossip.EndpointView;
import io.murmur.handoff.DropReason;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintShard;
import io.murmur.handoff.HintStatistics;
import io.murmur.handoff.HintedNode;
import io.murmur.model.Clock;
import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.RepairStatus;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Rebuild;
import io.murmur.storage.ReplicaStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Renders the JSON of the hint and repair endpoints: {@code /hints}, {@code /anti-entropy}, {@code /partitions}
 * and {@code /repairs}. Shard state is copied into records on the shard's event loop, so rendering can
 * run on any thread.
 */
public final class RepairJson {

    private final NodeId self;
    private final String name;
    private final Clock clock;

    public RepairJson(NodeId self, String name, Clock clock) {
        this.self = self;
        this.name = name;
        this.clock = clock;
    }

    /** Formats an enum constant in lower-case kebab style, for JSON and metric labels. */
    public static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static String formatTime(long wallMillis) {
        return Instant.ofEpochMilli(wallMillis).toString();
    }

    // ---- hints

    /** A snapshot of one shard's hint statistics. */
    public record HintsOfShard(HintStatistics counts, List<HintedNode> targets, Set<Integer> needingRepair) {

        /** Samples a shard on its event loop. Returns empty until its hints have been loaded from disk. */
        public static Optional<HintsOfShard> of(EngineShard shard) {
            HintShard hints = shard.hints().hintStore();
            return hints == null
                    ? Optional.empty()
                    : Optional.of(new HintsOfShard(
                            hints.statistics(), hints.targets(), new TreeSet<>(hints.partitionsToRepair())));
        }
    }

    /** Renders {@code /hints}. An empty element stands for a shard that is still loading its hints. */
    public ObjectNode hints(@Nullable Ring ring, List<Optional<HintsOfShard>> shards) {
        ObjectNode json = ApiJson.object();
        List<HintsOfShard> read = shards.stream().flatMap(Optional::stream).toList();
        List<HintStatistics> counts = Lists.transform(read, HintsOfShard::counts);
        Map<NodeId, List<HintedNode>> byTarget = read.stream()
                .flatMap(shard -> shard.targets().stream())
                .collect(Collectors.groupingBy(HintedNode::node, TreeMap::new, Collectors.toList()));
        Set<Integer> needingRepair = new TreeSet<>();
        read.forEach(shard -> needingRepair.addAll(shard.needingRepair()));
        json.put("node", name);
        json.put("shardsLoading", shards.size() - read.size());
        Counters<HintCounter> sums = Counters.sum(HintCounter.class, Lists.transform(counts, HintStatistics::counters));
        Counters<DropReason> drops = Counters.sum(DropReason.class, Lists.transform(counts, HintStatistics::drops));
        json.put("hints", sums.get(HintCounter.QUEUED));
        json.put("bytes", sums.get(HintCounter.QUEUED_BYTES));
        json.put("diskBytes", sums.get(HintCounter.DISK_BYTES));
        json.put("inFlight", sums.get(HintCounter.IN_FLIGHT));
        ArrayNode targets = json.putArray("targets");
        byTarget.forEach((target, parts) -> target(targets.addObject(), ring, target, parts));
        ObjectNode since = json.putObject("sinceStart");
        since.put("stored", sums.get(HintCounter.STORED));
        since.put("delivered", sums.get(HintCounter.DELIVERED));
        since.put("redirected", sums.get(HintCounter.REDIRECTED));
        since.put("superseded", sums.get(HintCounter.SUPERSEDED));
        since.put("rejections", sums.get(HintCounter.REJECTIONS));
        since.put("timeouts", sums.get(HintCounter.TIMEOUTS));
        ObjectNode dropped = since.putObject("dropped");
        for (DropReason reason : DropReason.values()) {
            dropped.put(label(reason), drops.get(reason));
        }
        needingRepair.forEach(json.putArray("partitionsToRepair")::add);
        return json;
    }

    private void target(ObjectNode line, @Nullable Ring ring, NodeId target, List<HintedNode> parts) {
        line.put("name", Ring.nameOf(ring, target));
        line.put("id", target.toString());
        line.put("alive", parts.stream().allMatch(HintedNode::isAlive));
        line.put("hints", parts.stream().mapToLong(HintedNode::hints).sum());
        line.put("bytes", parts.stream().mapToLong(HintedNode::bytes).sum());
        line.put("inFlight", parts.stream().mapToLong(HintedNode::inFlight).sum());
        OptionalLong oldest = parts.stream()
                .map(HintedNode::oldestMillis)
                .filter(Objects::nonNull)
                .mapToLong(Long::longValue)
                .min();
        if (oldest.isPresent()) {
            line.put("oldestWrittenAt", formatTime(oldest.getAsLong()));
            line.put("oldestAgeSeconds", Math.max(0, clock.wallMillis() - oldest.getAsLong()) / 1e3);
        }
        line.put("delivering", parts.stream().anyMatch(HintedNode::isBeingDelivered));
        line.put(
                "bytesPerSecond",
                parts.stream().mapToLong(HintedNode::bytesPerSecond).sum());
    }

    // ---- anti-entropy

    /**
     * A snapshot of one shard's anti-entropy statistics.
     *
     * @param oldest the least recently repaired partition, or empty if none is owned
     */
    public record SyncOfShard(int shard, Counters<SyncCounter> counts, OptionalInt oldest) {

        /** Samples a shard. Must run on the shard's event loop. */
        public static SyncOfShard of(EngineShard shard) {
            SyncShard sync = shard.sync();
            return new SyncOfShard(shard.index(), sync.statistics(), sync.longestUnsynced());
        }
    }

    public ObjectNode antiEntropy(List<SyncOfShard> shards) {
        ObjectNode json = ApiJson.object();
        json.put("node", name);
        describe(json, shards);
        ArrayNode lines = json.putArray("shards");
        for (SyncOfShard shard : shards) {
            ObjectNode line = lines.addObject();
            line.put("shard", shard.shard());
            describe(line, List.of(shard));
        }
        return json;
    }

    private static void describe(ObjectNode line, List<SyncOfShard> shards) {
        Counters<SyncCounter> sums = Counters.sum(SyncCounter.class, Lists.transform(shards, SyncOfShard::counts));
        SyncOfShard oldest = shards.stream()
                .filter(shard -> shard.oldest().isPresent())
                .max(Comparator.comparingLong(shard -> shard.counts().get(SyncCounter.LONGEST_UNSYNCED_MILLIS)))
                .orElse(null);
        if (oldest != null) {
            ObjectNode partition = line.putObject("leastRecentlyRepaired");
            partition.put("partition", oldest.oldest().orElseThrow());
            partition.put("ageSeconds", oldest.counts().get(SyncCounter.LONGEST_UNSYNCED_MILLIS) / 1e3);
        }
        line.put("roundsInFlight", sums.get(SyncCounter.ROUNDS));
        line.put("rebuilds", sums.get(SyncCounter.REBUILDS));
        line.put("catchUps", sums.get(SyncCounter.CATCH_UPS));
        line.put("serving", sums.get(SyncCounter.SERVING));

        ObjectNode since = line.putObject("sinceStart");
        since.put("partitionsCompleted", sums.get(SyncCounter.PARTITIONS_COMPLETED));
        since.put("partitionsIncomplete", sums.get(SyncCounter.PARTITIONS_INCOMPLETE));
        since.put("partitionsDiffering", sums.get(SyncCounter.PARTITIONS_DIFFERING));
        since.put("keysRepairedByRounds", sums.get(SyncCounter.KEYS_REPAIRED_BY_ROUNDS));
        since.put("keysRepairedHere", sums.get(SyncCounter.KEYS_REPAIRED));
        since.put("keysReceived", sums.get(SyncCounter.ENTRIES_RECEIVED));
        since.put("keysSent", sums.get(SyncCounter.ENTRIES_SENT));
        since.put("keysPushed", sums.get(SyncCounter.ENTRIES_PUSHED));
        since.put("pushedKeysReceived", sums.get(SyncCounter.PUSHED_ENTRIES_RECEIVED));
        since.put("staleKeysDeleted", sums.get(SyncCounter.STALE_KEYS_DELETED));
        since.put("bytesReceived", sums.get(SyncCounter.BYTES_RECEIVED));
        since.put("bytesSent", sums.get(SyncCounter.BYTES_SENT));
        since.put("bytesPushed", sums.get(SyncCounter.BYTES_PUSHED));
    }

    // ---- a partition

    /**
     * The local repair state of a partition.
     *
     * @param minPurgeBoundaryMillis the lowest purge boundary among the partition's slots
     */
    record LocalPartition(
            OptionalLong millisSinceCompleted, long minPurgeBoundaryMillis, int damagedSlots, boolean needsRepair) {

        /**
         * Samples a partition. Must run on the shard's event loop.
         *
         * @param needingRepair the shard's partitions that need repair because hints were dropped
         */
        static LocalPartition of(
                EngineShard shard, ReplicaStore store, Ring ring, int partition, Set<Integer> needingRepair) {
            PurgeBoundaries purgeBoundaries = store.purgeBoundaries(shard.index());
            Rebuild rebuild = store.rebuild(shard.index());
            int first = ring.firstSlot(partition);
            long min = Long.MAX_VALUE;
            int damaged = 0;
            for (int slot = first; slot < first + ring.slotsPerPartition(); slot++) {
                min = Math.min(min, purgeBoundaries.of(slot));
                damaged += rebuild.needsRebuild(slot) ? 1 : 0;
            }
            return new LocalPartition(
                    shard.sync().millisSinceCompleted(partition), min, damaged, needingRepair.contains(partition));
        }

        /** Returns the partitions that need repair because hints were dropped. Must run on the shard's event loop. */
        static Set<Integer> needingRepair(EngineShard shard) {
            HintShard hints = shard.hints().hintStore();
            return hints == null ? Set.of() : hints.partitionsToRepair();
        }
    }

    /**
     * The detailed state for {@code /partitions/{p}}.
     *
     * @param reachable the nodes that the partition's shard can reach
     */
    record PartitionDetails(LocalPartition local, Set<NodeId> reachable) {

        /** Samples a partition. Must run on the shard's event loop. */
        static PartitionDetails of(EngineShard shard, ReplicaStore store, Ring ring, int partition) {
            Set<NodeId> reachable = new TreeSet<>();
            ring.participants().forEach(member -> {
                if (shard.isAlive(member.id())) {
                    reachable.add(member.id());
                }
            });
            return new PartitionDetails(
                    LocalPartition.of(shard, store, ring, partition, LocalPartition.needingRepair(shard)), reachable);
        }
    }

    ObjectNode partition(Ring ring, List<EndpointView> endpoints, int partition, int shard, PartitionDetails one) {
        LocalPartition local = one.local();
        Map<NodeId, EndpointView> gossiped = ClusterJson.byNode(endpoints);
        ObjectNode json = ApiJson.object();
        json.put("partition", partition);
        json.put("firstSlot", ring.firstSlot(partition));
        json.put("lastSlot", ring.firstSlot(partition) + ring.slotsPerPartition() - 1);
        json.put("epoch", ring.epoch());
        json.put("sinceEpoch", ring.ownershipEpoch(partition));
        json.put("moving", ring.isMoving(partition));
        owners(json.putArray("owners"), ring, ring.owners(partition), gossiped, one);
        if (ring.isMoving(partition)) {
            owners(json.putArray("nextOwners"), ring, ring.nextOwners(partition), gossiped, one);
        }
        json.put("node", name);
        json.put("shard", shard);
        boolean isOwner = ring.isOwner(self, partition, ring.replicas());
        json.put("ownedHere", isOwner);
        if (isOwner) {
            lastRound(json, local);
            String purgeBoundary = local.minPurgeBoundaryMillis() == PurgeBoundaries.NONE
                    ? null
                    : formatTime(local.minPurgeBoundaryMillis());
            json.put("purgeBoundary", purgeBoundary);
            json.put("damagedSlots", local.damagedSlots());
        }
        json.put("needsRepair", local.needsRepair());
        return json;
    }

    /** Values of the {@code only} filter of {@code /partitions}. */
    enum PartitionFilter {
        OWNED,
        MOVING,
        DAMAGED,
        NEEDS_REPAIR
    }

    /**
     * Renders a summary of each partition.
     *
     * @param local local state by partition number
     * @param filter the filter, or null for all partitions
     */
    ObjectNode partitions(Ring ring, Map<Integer, LocalPartition> local, @Nullable PartitionFilter filter) {
        ObjectNode json = ApiJson.object();
        json.put("node", name);
        json.put("epoch", ring.epoch());
        json.put("partitions", ring.partitions());
        json.put(
                "owned",
                IntStream.range(0, ring.partitions())
                        .filter(partition -> ring.isOwner(self, partition, ring.replicas()))
                        .count());
        json.put(
                "moving",
                IntStream.range(0, ring.partitions()).filter(ring::isMoving).count());
        ArrayNode lines = json.putArray("items");
        for (int partition = 0; partition < ring.partitions(); partition++) {
            LocalPartition known = local.get(partition);
            boolean isOwner = ring.isOwner(self, partition, ring.replicas());
            boolean isIncluded = switch (filter) {
                case null -> true;
                case OWNED -> isOwner;
                case MOVING -> ring.isMoving(partition);
                case DAMAGED -> known != null && known.damagedSlots() > 0;
                case NEEDS_REPAIR -> known != null && known.needsRepair();
            };
            if (isIncluded) {
                summary(lines.addObject(), ring, partition, isOwner, known);
            }
        }
        return json;
    }

    private static void summary(
            ObjectNode line, Ring ring, int partition, boolean isOwner, @Nullable LocalPartition local) {
        line.put("partition", partition);
        ArrayNode owners = line.putArray("owners");
        ring.owners(partition).forEach(owner -> owners.add(Ring.nameOf(ring, owner)));
        if (ring.isMoving(partition)) {
            ArrayNode next = line.putArray("nextOwners");
            ring.nextOwners(partition).forEach(owner -> next.add(Ring.nameOf(ring, owner)));
        }
        line.put("ownedHere", isOwner);
        if (local != null) {
            if (isOwner) {
                lastRound(line, local);
            }
            line.put("damagedSlots", local.damagedSlots());
            line.put("needsRepair", local.needsRepair());
        }
    }

    private static void lastRound(ObjectNode line, LocalPartition local) {
        OptionalLong millis = local.millisSinceCompleted();
        line.put("lastRepairAgeSeconds", millis.isPresent() ? (Double) (millis.getAsLong() / 1e3) : null);
    }

    private static void owners(
            ArrayNode lines, Ring ring, List<NodeId> owners, Map<NodeId, EndpointView> gossiped, PartitionDetails one) {
        for (NodeId owner : owners) {
            ObjectNode line = lines.addObject();
            ClusterJson.describe(line, ring, owner, gossiped.get(owner));
            line.put("reachable", one.reachable().contains(owner));
        }
    }

    // ---- repairs

    RepairStatus repair(RequestedRepairs.Repair repair) {
        RequestedRepairs.Totals sum = repair.totals();
        List<RepairStatus.Incomplete> incomplete = new ArrayList<>();
        sum.incomplete()
                .forEach((reason, partitions) -> incomplete.add(new RepairStatus.Incomplete(
                        reason, partitions.stream().sorted().toList())));
        return new RepairStatus(
                name,
                repair.id(),
                repair.partitions(),
                sum.done(),
                sum.done() >= repair.partitions(),
                sum.completed(),
                sum.differing(),
                sum.keysPulled(),
                sum.keysPushed(),
                incomplete);
    }
}
