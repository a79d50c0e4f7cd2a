package io.murmur.antientropy;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Schedules a shard's repair rounds. One round runs at a time and covers the partitions that are due.
 *
 * <p>The first live owner of a partition leads its repair. Each owner decides this independently; two concurrent
 * leaders are harmless. A partition is repaired early when one of its owners recovers, or when a hint was dropped. In
 * the second case, the owner that knows about the dropped hint leads. A partition is also repaired early after it has
 * moved, because a replica may then lack an acknowledged write: replicas reject some writes during a move, and the
 * coordinator stores no hint for itself, or for a replica that has promised a higher ballot.
 *
 * <p>A moving partition is repaired like any other, among its current owners. Its next owners take part from the repair
 * that follows the move.
 */
final class RepairScheduler {

    private static final Duration MAX_TICK_INTERVAL = Duration.ofSeconds(1);

    /** Maximum delay before an early repair. The delay lets hints reach a recovered replica first. */
    private static final Duration EARLY_REPAIR_DELAY = Duration.ofSeconds(10);

    private final SyncContext context;
    private final RepairTimes schedule;
    private final RepairListener listener;
    private final Set<NodeId> downNodes = new HashSet<>();
    private final Set<NodeId> onceAliveNodes = new HashSet<>();

    /** The partitions of which a replica may have missed a write since the last complete repair. */
    private final Set<Integer> unverified = new HashSet<>();

    /** For each partition, when an owner was last down, a hint was dropped, or this node restarted. */
    private final Map<Integer, Long> lastDoubtNanos = new HashMap<>();

    /** For each partition, the round of another node that has started here last. */
    private final Map<Integer, FollowedRound> followedRounds = new HashMap<>();

    /** When a hint was last dropped or a member was last down. */
    private long lastDisturbedNanos;

    /** The epoch of the ring that the schedule is based on. No partition of the first ring counts as moved. */
    private long lastEpoch = Long.MAX_VALUE;

    private final Deque<RepairRequest> requests = new ArrayDeque<>();
    private @Nullable RepairSession running;
    private boolean wasLastOnDemand;

    /** The start of a round by its leader's clock, which identifies it, and by this node's monotonic clock. */
    private record FollowedRound(long startMillis, long startNanos) {}

    /** An on-demand repair that is waiting to run. */
    private record RepairRequest(List<Integer> partitions, boolean isFull, Consumer<RepairOutcome> callback) {}

    /**
     * Creates the repair scheduler of one shard.
     *
     * @param listener notified of all rounds, including those led by other nodes
     */
    RepairScheduler(SyncContext context, RepairListener listener) {
        this.context = context;
        this.listener = listener;
        this.lastDisturbedNanos = nowNanos();
        this.schedule = new RepairTimes(
                context.settings().roundInterval().toNanos(),
                EARLY_REPAIR_DELAY.toNanos(),
                context.environment().random());
    }

    void start() {
        ringChanged();
        tick();
    }

    void ringChanged() {
        Ring ring = context.environment().ring().current();
        List<Integer> owned = owned();
        schedule.setOwned(owned, nowNanos());
        Predicate<Integer> hasMoved = one -> ring.ownershipEpoch(one) > lastEpoch && !ring.isMoving(one);
        // A former owner is not notified of the repair, so it must forget the partition.
        unverified.removeIf(hasMoved);
        for (int partition : owned.stream().filter(hasMoved).toList()) {
            unverified.add(partition);
            schedule.expedite(partition, nowNanos());
        }
        lastEpoch = ring.epoch();
    }

    /** Records that the replicas may differ, because a restart has erased what this node knew about missed writes. */
    void onRestart() {
        markUnverified(owner -> !owner.equals(context.environment().self()));
    }

    private void markUnverified(Predicate<NodeId> mayLackWrites) {
        Ring ring = context.environment().ring().current();
        owned().stream()
                .filter(partition -> ring.owners(partition).stream().anyMatch(mayLackWrites))
                .forEach(this::doubt);
    }

    private void doubt(int partition) {
        unverified.add(partition);
        lastDoubtNanos.put(partition, nowNanos());
    }

    int unverifiedPartitions() {
        return unverified.size();
    }

    private List<Integer> owned() {
        Ring ring = context.environment().ring().current();
        List<Integer> owned = new ArrayList<>();
        for (int partition = context.settings().shard();
                partition < ring.partitions();
                partition += context.settings().shards()) {
            if (ring.owners(partition).contains(context.environment().self())) {
                owned.add(partition);
            }
        }
        return owned;
    }

    private long nowNanos() {
        return context.environment().clock().monotonicNanos();
    }

    private void tick() {
        detectRecoveredNodes();
        startIfDue();
        Duration eighth = context.settings().roundInterval().dividedBy(8);
        context.environment()
                .timers()
                .after(eighth.compareTo(MAX_TICK_INTERVAL) < 0 ? eighth : MAX_TICK_INTERVAL, this::tick);
    }

    private void detectRecoveredNodes() {
        Ring ring = context.environment().ring().current();
        Set<NodeId> recovered = new HashSet<>();
        downNodes.removeIf(node -> ring.member(node) == null);
        ring.members().forEach(member -> {
            NodeId id = member.id();
            boolean isAlive = id.equals(context.environment().self())
                    || context.environment().liveness().isAlive(id);
            if (isAlive && downNodes.remove(id)) {
                recovered.add(id);
            } else if (!isAlive) {
                downNodes.add(id);
            }
            if (isAlive) {
                onceAliveNodes.add(id);
            }
        });
        // The coordinator of a missed write may have dropped or lost its hint. Founders that connect late miss nothing.
        if (!downNodes.isEmpty()) {
            lastDisturbedNanos = nowNanos();
            markUnverified(owner -> downNodes.contains(owner) && onceAliveNodes.contains(owner));
        } else if (!unverified.isEmpty()
                && nowNanos() - lastDisturbedNanos
                        > context.settings().roundInterval().toNanos()) {
            // The owners of the other partitions have repaired them by now, but do not notify this node.
            unverified.retainAll(Set.copyOf(owned()));
        }
        if (!recovered.isEmpty()) {
            for (int partition : owned()) {
                if (ring.owners(partition).stream().anyMatch(recovered::contains)) {
                    schedule.expedite(partition, nowNanos());
                }
            }
        }
    }

    private void startIfDue() {
        if (running != null) {
            return;
        }
        List<Integer> due = schedule.due(nowNanos(), this::isLeader, SyncRequest.MAX_PARTITIONS);
        RepairRequest first = requests.peek();
        // Alternate between on-demand and scheduled repairs, so that neither starves.
        if (first != null && (due.isEmpty() || !wasLastOnDemand)) {
            wasLastOnDemand = true;
            requests.remove();
            run(first.partitions(), first.isFull(), first.callback());
        } else if (!due.isEmpty()) {
            wasLastOnDemand = false;
            run(due, false, ignored -> {});
        }
    }

    private boolean isLeader(int partition) {
        for (NodeId owner : context.environment().ring().current().owners(partition)) {
            if (owner.equals(context.environment().self())) {
                return true;
            }
            if (context.environment().liveness().isAlive(owner)) {
                return false;
            }
        }
        return false;
    }

    private void run(List<Integer> partitions, boolean isFull, Consumer<RepairOutcome> callback) {
        long startEpoch = context.environment().ring().current().epoch();
        long startNanos = nowNanos();
        running = new RepairSession(context, partitions, isFull, outcome -> {
            // Most scheduled rounds find nothing, and a shard starts up to one per second.
            if (wasLastOnDemand || outcome.keysPulled() + outcome.keysPushed() > 0) {
                Objects.requireNonNull(running).logResult();
            }
            running = null;
            context.counters().recordRound(outcome);
            // A round among former owners must not postpone the repair that follows a move.
            Ring ring = context.environment().ring().current();
            Predicate<Integer> hasSameOwners = partition -> ring.ownershipEpoch(partition) <= startEpoch;
            outcome.completed().stream().filter(hasSameOwners).forEach(one -> onCompleted(one, startNanos));
            outcome.incomplete().stream()
                    .filter(hasSameOwners)
                    .forEach(partition -> schedule.failed(partition, hasDownOwner(partition), nowNanos()));
            callback.accept(outcome);
            startIfDue();
        });
        running.start();
    }

    /**
     * Records that another owner's round has reached this node. It may have compared other replicas before.
     *
     * @param startMillis the start of the round by its leader's clock, or 0 in a second pass
     */
    void onFollowedRoundStarted(int partition, long startMillis) {
        FollowedRound last = followedRounds.get(partition);
        if (startMillis != 0 && (last == null || last.startMillis() != startMillis)) {
            long ageMillis = Math.max(0, context.environment().clock().wallMillis() - startMillis);
            followedRounds.put(
                    partition, new FollowedRound(startMillis, nowNanos() - TimeUnit.MILLISECONDS.toNanos(ageMillis)));
        }
    }

    /** Records the end of another owner's round. Its requests are retried, so it may have started before a restart. */
    void onFollowedRoundCompleted(int partition, long startMillis) {
        FollowedRound round = followedRounds.get(partition);
        if (round != null && round.startMillis() == startMillis) {
            onCompleted(partition, round.startNanos());
        }
    }

    /** Records a completed round. If a replica may have missed a write since its start, this node leads another. */
    private void onCompleted(int partition, long startNanos) {
        Long doubtNanos = lastDoubtNanos.get(partition);
        if (doubtNanos != null && doubtNanos - startNanos > 0) {
            leadEarlyRepair(partition);
            return;
        }
        schedule.completed(partition, nowNanos());
        unverified.remove(partition);
        lastDoubtNanos.remove(partition);
        listener.onCompleted(partition, startNanos);
    }

    /** Records that a hint was dropped. */
    void markForRepair(int partition) {
        doubt(partition);
        lastDisturbedNanos = nowNanos();
        leadEarlyRepair(partition);
    }

    /** Schedules an early repair if this node owns the partition. If an owner is down, its recovery does so instead. */
    private void leadEarlyRepair(int partition) {
        if (!hasDownOwner(partition)) {
            schedule.markForRepair(partition, nowNanos());
        }
    }

    private boolean hasDownOwner(int partition) {
        return context.environment().ring().current().owners(partition).stream().anyMatch(downNodes::contains);
    }

    /** Queues an on-demand repair led by this node. The callback runs once all partitions have been processed. */
    void repair(Collection<Integer> partitions, boolean isFull, Consumer<RepairOutcome> callback) {
        repairFrom(List.copyOf(partitions), isFull, 0, RepairOutcome.EMPTY, callback);
    }

    private void repairFrom(
            List<Integer> all, boolean isFull, int from, RepairOutcome total, Consumer<RepairOutcome> callback) {
        if (from == all.size()) {
            callback.accept(total);
            return;
        }
        int to = Math.min(all.size(), from + SyncRequest.MAX_PARTITIONS);
        requests.add(new RepairRequest(
                all.subList(from, to), isFull, outcome -> repairFrom(all, isFull, to, total.plus(outcome), callback)));
        startIfDue();
    }

    boolean isRunning() {
        return running != null;
    }

    OptionalLong millisSinceCompleted(int partition) {
        OptionalLong nanos = schedule.nanosSinceCompleted(partition, nowNanos());
        return nanos.isPresent() ? OptionalLong.of(nanos.getAsLong() / 1_000_000) : nanos;
    }

    OptionalInt longestUnsynced() {
        return schedule.longestUnsynced(nowNanos());
    }

    long longestUnsyncedMillis() {
        return schedule.longestUnsyncedNanos(nowNanos()) / 1_000_000;
    }
}
