package io.murmur.antientropy;

import io.murmur.model.Countdown;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.peer.WireBytes;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One repair round over a set of partitions, led by this node. Afterwards, every participating replica has all the data
 * that any of them had at the start.
 * <ol>
 *   <li>The leader compares Merkle roots with each other replica, many partitions per message, and runs a
 *       {@link MerkleDiff} where they differ.
 *   <li>A replica visited early may lack cells pulled from a later one, so partitions with pulled cells get a second
 *       pass. The leader has all data by then, so two passes suffice.
 *   <li>A partition is complete if all owners took part, and its owners did not change. All owners
 *       then raise their purge boundary to one hint window before the start of the round. Older tombstones can be
 *       purged safely: every replica has them, and no older hint will be delivered (invariant 5). A moving partition
 *       keeps its boundary and its watermark, because its next owners have not been compared.
 * </ol>
 *
 * <p>A round compares only the {@link UnrepairedCells}, unless it is full. A replica that misses the end of a round keeps
 * its tombstones until the next one, which compares its cells again.
 */
final class RepairSession {

    private static final Logger LOG = LoggerFactory.getLogger(RepairSession.class);

    /** The time after which a node adds no further roots to a message. Under load, old roots would all differ. */
    static final long MAX_BATCH_NANOS = Duration.ofMillis(100).toNanos();

    /** The interval at which all cells of a partition are compared, in case a replica has lost or altered one silently. */
    static final long FULL_INTERVAL_MILLIS = Duration.ofDays(7).toMillis();

    private static final int PASSES = 2;

    private final SyncContext context;
    private final SyncCounters counters;
    private final Consumer<RepairOutcome> callback;
    private final Map<Integer, Partition> partitions = new TreeMap<>();
    private final Deque<Comparison> comparisons = new ArrayDeque<>();
    private final Deque<PendingDiff> pendingDiffs = new ArrayDeque<>();
    private final Set<Integer> differing = new HashSet<>();
    private final Map<Integer, String> problems = new HashMap<>();
    /** The number of cells fixed on this node and on each replica that has compared its roots. */
    private final Map<NodeId, Long> fixed = new HashMap<>();

    private final long startWallMillis;

    private long resumedNanos;
    private int pass;

    /** The state of one partition in this round. */
    private static final class Partition {
        final int number;
        final long since;
        final List<NodeId> others;
        boolean isIncomplete;
        boolean isFull;
        boolean hasPulled;
        long bytes;

        Partition(int number, long since, List<NodeId> others, boolean isIncomplete) {
            this.number = number;
            this.since = since;
            this.others = others;
            this.isIncomplete = isIncomplete;
        }
    }

    /** A pending comparison of Merkle roots with another replica. */
    private record Comparison(NodeId peer, int minReplicas, List<Partition> scope) {}

    /** A pending diff of one partition with another replica. */
    private record PendingDiff(NodeId peer, int minReplicas, Partition scope) {}

    /**
     * Creates a repair round that this node leads.
     *
     * @param requested the partitions to repair, which must belong to this shard
     * @param isFull whether to compare all cells
     * @param callback called once, after {@link #start} has returned
     */
    RepairSession(
            SyncContext context, Collection<Integer> requested, boolean isFull, Consumer<RepairOutcome> callback) {
        this.context = context;
        this.resumedNanos = nowNanos();
        this.counters = context.counters().newChild();
        this.callback = callback;
        this.startWallMillis = context.environment().clock().wallMillis();
        fixed.put(self(), 0L);
        Ring ring = ring();
        for (int number : requested) {
            Partition partition = participants(ring, number);
            partition.isFull =
                    isFull || (!partition.isIncomplete && !ring.isMoving(number) && isFullComparisonDue(ring, number));
            partitions.put(number, partition);
            context.unrepaired().onRoundStarted(ring, number, startWallMillis);
        }
    }

    /** Spreads the partitions evenly over the interval. This needs no state, so restarts do not affect it. */
    private boolean isFullComparisonDue(Ring ring, int partition) {
        long offset = FULL_INTERVAL_MILLIS * partition / ring.partitions();
        long lastMillis = context.unrepaired().watermark(ring, partition);
        return (startWallMillis + offset) / FULL_INTERVAL_MILLIS > (lastMillis + offset) / FULL_INTERVAL_MILLIS;
    }

    private Selection selection(Partition partition, int minReplicas) {
        return new Selection(
                minReplicas, partition.isFull ? 0 : context.unrepaired().watermark(ring(), partition.number));
    }

    private long nowNanos() {
        return context.environment().clock().monotonicNanos();
    }

    private Partition participants(Ring ring, int number) {
        List<NodeId> owners = ring.owners(number);
        if (!owners.contains(self())) {
            return new Partition(number, ring.ownershipEpoch(number), List.of(), true);
        }
        List<NodeId> others =
                owners.stream().filter(owner -> !owner.equals(self())).toList();
        List<NodeId> alive = others.stream()
                .filter(owner -> context.environment().liveness().isAlive(owner))
                .toList();
        // A round can complete only if its leader is a replica of every cache.
        boolean canLead =
                ring.owners(number, context.replicas().counts().get(0)).contains(self());
        return new Partition(number, ring.ownershipEpoch(number), alive, !canLead || alive.size() < others.size());
    }

    private NodeId self() {
        return context.environment().self();
    }

    private Ring ring() {
        return context.environment().ring().current();
    }

    void start() {
        context.environment().timers().after(Duration.ZERO, () -> {
            // Wait until accepted writes are applied, as the other replicas do, so that the comparison includes them.
            context.environment().storage().afterPendingWrites(() -> startPass(partitions.values()));
        });
    }

    // ---- comparing

    private void startPass(Collection<Partition> scope) {
        pass++;
        Map<NodeId, Map<Integer, List<Partition>>> groups = new TreeMap<>();
        Ring ring = ring();
        for (Partition partition : scope) {
            for (NodeId other : partition.others) {
                int minFactor = minSharedFactor(ring, partition.number, other);
                if (minFactor > 0) {
                    groups.computeIfAbsent(other, ignored -> new TreeMap<>())
                            .computeIfAbsent(minFactor, ignored -> new ArrayList<>())
                            .add(partition);
                }
            }
        }
        groups.forEach((other, byMinFactor) -> byMinFactor.forEach((minFactor, batch) -> {
            for (int from = 0; from < batch.size(); from += SyncRequest.MAX_PARTITIONS) {
                int to = Math.min(batch.size(), from + SyncRequest.MAX_PARTITIONS);
                comparisons.add(new Comparison(other, minFactor, List.copyOf(batch.subList(from, to))));
            }
        }));
        next();
    }

    /** Returns the lowest replication factor at which both nodes are replicas, or 0 if there is none. */
    private int minSharedFactor(Ring ring, int partition, NodeId other) {
        for (int count : context.replicas().counts()) {
            List<NodeId> owners = ring.owners(partition, count);
            if (owners.contains(self()) && owners.contains(other)) {
                return count;
            }
        }
        return 0;
    }

    private void next() {
        resumedNanos = nowNanos();
        PendingDiff pendingDiff = pendingDiffs.poll();
        if (pendingDiff != null) {
            runDiff(pendingDiff);
            return;
        }
        Comparison comparison = comparisons.poll();
        if (comparison != null) {
            compare(comparison);
            return;
        }
        List<Partition> secondPass =
                partitions.values().stream().filter(one -> one.hasPulled).toList();
        if (pass < PASSES && !secondPass.isEmpty()) {
            secondPass.forEach(one -> one.hasPulled = false);
            startPass(secondPass);
        } else {
            raisePurgeBoundaries();
        }
    }

    private boolean checkOwnersUnchanged(Partition partition) {
        Ring ring = ring();
        if (ring.ownershipEpoch(partition.number) == partition.since
                && ring.owners(partition.number).contains(self())) {
            return true;
        }
        partition.isIncomplete = true;
        return false;
    }

    private void compare(Comparison comparison) {
        Deque<Partition> rest = new ArrayDeque<>(comparison.scope());
        computeLocalRoots(comparison.minReplicas(), rest, new LinkedHashMap<>(), roots -> {
            if (!rest.isEmpty()) {
                comparisons.addFirst(new Comparison(comparison.peer(), comparison.minReplicas(), List.copyOf(rest)));
            }
            if (roots.isEmpty()) {
                next();
            } else {
                sendRoots(comparison, roots);
            }
        });
    }

    /** Takes partitions from the queue and computes their roots, for a limited time. */
    private void computeLocalRoots(
            int minReplicas,
            Deque<Partition> rest,
            Map<Partition, SyncRequest.Root> roots,
            Consumer<Map<Partition, SyncRequest.Root>> onResult) {
        while (!rest.isEmpty() && !checkOwnersUnchanged(rest.getFirst())) {
            rest.removeFirst();
        }
        if (rest.isEmpty() || (!roots.isEmpty() && nowNanos() - resumedNanos > MAX_BATCH_NANOS)) {
            onResult.accept(roots);
            return;
        }
        Partition partition = rest.removeFirst();
        Ring ring = ring();
        Selection selection = selection(partition, minReplicas);
        context.scan()
                .digests(
                        selection,
                        ring.firstSlot(partition.number),
                        ring.lastSlot(partition.number),
                        () -> true,
                        (end, digests) -> {
                            if (end instanceof SteppedScan.Result.Refused refused) {
                                LOG.debug("partition {}: {} {}", partition.number, refused.fault(), refused.detail());
                                fail(partition, self(), refused.detail());
                            } else {
                                SyncReply.SlotDigest root = Digests.sum(digests);
                                partition.bytes = Math.max(
                                        root.bytes(),
                                        context.environment()
                                                .storage()
                                                .bytesToScan(
                                                        ring.firstSlot(partition.number),
                                                        ring.lastSlot(partition.number)));
                                roots.put(
                                        partition,
                                        new SyncRequest.Root(partition.number, selection, root.sum(), root.entries()));
                            }
                            context.environment()
                                    .timers()
                                    .after(Duration.ZERO, () -> computeLocalRoots(minReplicas, rest, roots, onResult));
                        });
    }

    private void sendRoots(Comparison comparison, Map<Partition, SyncRequest.Root> roots) {
        Map<Integer, Partition> byNumber = new TreeMap<>();
        roots.keySet().forEach(one -> byNumber.put(one.number, one));
        List<SyncRequest.Root> payload = List.copyOf(roots.values());
        long epoch = ring().epoch();
        request(
                comparison.peer(),
                roots.keySet().stream().mapToLong(one -> one.bytes).max().orElseThrow(),
                (long) WireBytes.PER_ROOT * payload.size(),
                (long) WireBytes.PER_PARTITION * payload.size(),
                (id, deadlineNanos) ->
                        new SyncRequest.Roots(id, epoch, deadlineNanos, pass == 1 ? startWallMillis : 0, payload),
                result -> {
                    if (result instanceof SyncReply.RootsReply response) {
                        fixed.putIfAbsent(comparison.peer(), 0L);
                        Set<Integer> remaining = new TreeSet<>(byNumber.keySet());
                        response.equal().forEach(remaining::remove);
                        response.different().forEach(remaining::remove);
                        for (int number : response.different()) {
                            Partition partition = byNumber.get(number);
                            if (partition != null) {

                                pendingDiffs.add(
                                        new PendingDiff(comparison.peer(), comparison.minReplicas(), partition));
                            }
                        }
                        if (remaining.size() == byNumber.size()) {
                            fail(byNumber.values(), comparison.peer(), "reply omits all partitions");
                        } else if (!remaining.isEmpty()) {
                            List<Partition> rest =
                                    remaining.stream().map(byNumber::get).toList();
                            comparisons.addFirst(new Comparison(comparison.peer(), comparison.minReplicas(), rest));
                        }
                    } else {
                        fail(byNumber.values(), comparison.peer(), "unexpected reply type");
                    }
                },
                reason -> fail(byNumber.values(), comparison.peer(), reason));
    }

    private void fail(Collection<Partition> batch, NodeId peer, String reason) {
        LOG.info(
                "repair with {} failed ({}); {} partitions not compared",
                context.environment().ring().nameOf(peer),
                reason,
                batch.size());
        batch.forEach(one -> fail(one, peer, reason));
    }

    private void fail(Partition partition, NodeId replica, String reason) {
        fail(partition, "'" + context.environment().ring().nameOf(replica) + "' failed: " + reason);
    }

    private void fail(Partition partition, String problem) {
        partition.isIncomplete = true;
        problems.putIfAbsent(partition.number, problem);
    }

    private void request(
            NodeId other,
            long scannedBytes,
            long sentBytes,
            long bytes,
            SourceCall.RequestFactory requestFactory,
            Consumer<SyncReply> onResult,
            Consumer<String> onFailure) {
        SourceCall call = new SourceCall(context, other, 0, sentBytes, bytes, requestFactory, counters, result -> {
            switch (result) {
                case SourceCall.Result.Failed failure -> onFailure.accept(failure.reason());
                case SourceCall.Result.Replied replied -> onResult.accept(replied.reply());
            }
            next();
        });
        call.allowScanOf(scannedBytes);
        call.start();
    }

    // ---- repairing

    private void runDiff(PendingDiff pendingDiff) {
        Partition partition = pendingDiff.scope();
        if (!checkOwnersUnchanged(partition)) {
            next();
            return;
        }
        Ring ring = ring();
        int first = ring.firstSlot(partition.number);
        MerkleDiff.Scope scope = new MerkleDiff.Scope(
                partition.number,
                partition.since,
                first,
                ring.lastSlot(partition.number),
                selection(partition, pendingDiff.minReplicas()));
        SyncCounters diffCounters = counters.newChild();
        MerkleDiff session =
                new MerkleDiff(context, scope, MerkleDiff.Mode.REPAIR, pendingDiff.peer(), 0, diffCounters, result -> {
                    partition.hasPulled |= diffCounters.get(SyncCounter.ENTRIES_RECEIVED) > 0;
                    fixed.merge(self(), diffCounters.get(SyncCounter.KEYS_REPAIRED), Long::sum);
                    fixed.merge(pendingDiff.peer(), diffCounters.get(SyncCounter.ENTRIES_PUSHED), Long::sum);
                    switch (result) {
                        case MerkleDiff.Result.Completed completed -> {
                            if (completed.hasFoundDifference()) {
                                differing.add(partition.number);
                            }
                            if (completed.problem() != null) {
                                fail(partition, completed.problem());
                            }
                        }
                        case MerkleDiff.Result.SourceFailed failed ->
                            fail(List.of(partition), pendingDiff.peer(), failed.reason());
                        case MerkleDiff.Result.LocalFailed failed -> {
                            LOG.info("partition {}: local storage failed: {}", partition.number, failed.detail());
                            fail(partition, self(), failed.detail());
                        }
                    }
                    next();
                });
        session.start();
    }

    // ---- raising purge boundaries

    private void raisePurgeBoundaries() {
        List<Partition> completed = partitions.values().stream()
                .filter(one -> checkOwnersUnchanged(one) && !one.isIncomplete)
                .toList();
        long purgeBoundaryMillis = Math.max(
                PurgeBoundaries.NONE,
                Math.min(
                        context.purgeLimit().getAsLong(),
                        startWallMillis - context.settings().purgeAfter().toMillis()));
        if (completed.isEmpty()) {
            end();
            return;
        }
        Map<NodeId, List<Integer>> partitionsByPeer = new TreeMap<>();
        for (Partition partition : completed) {
            partition.others.forEach(other -> partitionsByPeer
                    .computeIfAbsent(other, ignored -> new ArrayList<>())
                    .add(partition.number));
        }
        Ring ring = ring();
        List<Partition> stable =
                completed.stream().filter(one -> !ring.isMoving(one.number)).toList();
        Runnable countDown = Countdown.of(partitionsByPeer.size() + stable.size() + 1, this::end);
        partitionsByPeer.forEach(
                (other, numbers) -> sendPurge(other, ring.epoch(), purgeBoundaryMillis, numbers, countDown));
        for (Partition partition : stable) {
            int first = ring.firstSlot(partition.number);
            context.environment()
                    .replica()
                    .purgeBoundaries()
                    .raise(first, first + ring.slotsPerPartition() - 1, purgeBoundaryMillis, () -> {
                        context.unrepaired().onRoundCompleted(ring, partition.number, startWallMillis);
                        countDown.run();
                    });
        }
        countDown.run();
    }

    private void sendPurge(
            NodeId other, long epoch, long purgeBoundaryMillis, List<Integer> numbers, Runnable countDown) {
        List<Integer> batch = numbers.subList(0, Math.min(numbers.size(), SyncRequest.MAX_PARTITIONS));
        List<Integer> payload = List.copyOf(batch);
        new SourceCall(
                        context,
                        other,
                        0,
                        (long) WireBytes.PER_PARTITION * payload.size(),
                        (long) WireBytes.PER_PARTITION * payload.size(),
                        (id, deadlineNanos) -> new SyncRequest.Purge(
                                id, epoch, deadlineNanos, startWallMillis, purgeBoundaryMillis, payload),
                        counters,
                        result -> {
                            List<Integer> remaining = new ArrayList<>(numbers);
                            if (result instanceof SourceCall.Result.Replied replied
                                    && replied.reply() instanceof SyncReply.Purged purged
                                    && remaining.removeAll(purged.partitions())
                                    && !remaining.isEmpty()) {
                                sendPurge(other, epoch, purgeBoundaryMillis, remaining, countDown);
                            } else {
                                countDown.run();
                            }
                        })
                .start();
    }

    /** Logs what this round has compared, and how many keys it has fixed on which replica. */
    void logResult() {
        String keys = fixed.keySet().stream()
                .sorted(Comparator.comparing(context.environment().ring()::nameOf))
                .map(node ->
                        fixed.get(node) + " on " + context.environment().ring().nameOf(node))
                .collect(Collectors.joining(", "));
        LOG.info("repair compared {} partitions; keys fixed: {}", partitions.size(), keys);
    }

    private void end() {
        List<Integer> completed = new ArrayList<>();
        List<Integer> incomplete = new ArrayList<>();
        partitions.values().forEach(one -> (one.isIncomplete ? incomplete : completed).add(one.number));
        callback.accept(counters.repaired(completed, incomplete, problems, differing.size()));
    }
}
