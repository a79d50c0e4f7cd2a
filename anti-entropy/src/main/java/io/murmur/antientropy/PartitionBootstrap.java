package io.murmur.antientropy;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.ReplicationSteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.spi.PurgeBoundaries;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the catch-up of one partition: chooses the source replicas, and decides when enough have been read
 * ({@link RingSteps}).
 *
 * <p>All live sources are read in sequence, nearest first. The first supplies almost all data, and the others only
 * differences. A failed source is retried after the others. It can be skipped once the sources read, plus this node if
 * it is an owner, intersect every majority; until then, retries continue indefinitely. One pass per source is enough,
 * because this node is a current or next owner and so receives all concurrent writes.
 *
 * <p>To cover writes from before the ownership change, each source applies all writes that it has accepted before it
 * serves a request. This node does the same before it counts itself.
 */
final class PartitionBootstrap implements BootstrapTask {

    /** Number of failures after which a source is skipped, if the other sources are sufficient. */
    private static final int MAX_FAILURES = 3;

    private static final Logger LOG = LoggerFactory.getLogger(PartitionBootstrap.class);

    private final SyncContext context;
    private final int partition;
    private final long since;
    private final Consumer<BootstrapResult> callback;
    private final Consumer<PartitionBootstrap> onEnded;
    private final SyncCounters counters;

    /** Sources that have been read completely. */
    private final Set<NodeId> read = new LinkedHashSet<>();

    private final Map<NodeId, Integer> failures = new TreeMap<>();
    private final boolean wasDamaged;
    private final BooleanSupplier isLossAccepted;
    private long purgeBoundaryMillis = PurgeBoundaries.NONE;
    private @Nullable MerkleDiff session;
    /** The scope of {@link #lastResult}, or null if a later diff has failed, and so may have added unknown cells. */
    private MerkleDiff.@Nullable Scope lastScope;

    private MerkleDiff.Result.@Nullable Completed lastResult;
    private int retries;
    private boolean ended;

    PartitionBootstrap(
            SyncContext context,
            int partition,
            SyncCounters counters,
            BooleanSupplier isLossAccepted,
            Consumer<BootstrapResult> callback,
            Consumer<PartitionBootstrap> onEnded) {
        this.context = context;
        this.partition = partition;
        Ring ring = context.environment().ring().current();
        this.since = ring.ownershipEpoch(partition);
        this.wasDamaged = isDamaged(ring);
        this.counters = counters;
        this.isLossAccepted = isLossAccepted;
        this.callback = callback;
        this.onEnded = onEnded;
    }

    /** Starts the catch-up. The callback never runs before this method returns. */
    void start() {
        context.environment().timers().after(Duration.ZERO, () -> {
            if (!ended) {
                context.environment().storage().afterPendingWrites(this::next);
            }
        });
    }

    @Override
    public void cancel() {
        if (!ended) {
            cleanUp();
        }
    }

    /** Returns whether the catch-up is still valid under the current ring, and fails it if not. */
    boolean checkRing() {
        Ring ring = context.environment().ring().current();
        if (ring.ownershipEpoch(partition) == since
                && ring.isOwner(context.environment().self(), partition, ring.replicas())) {
            return true;
        }
        if (!ended) {
            end(new Failed("partition " + partition + " changed owners after ring epoch " + since
                    + " or is not owned by this node; there is no data to copy"));
        }
        return false;
    }

    private void next() {
        if (ended || !checkRing()) {
            return;
        }
        Ring ring = context.environment().ring().current();
        NodeId source = nextSource(ring);
        boolean isEnough = RingSteps.hasEnoughSources(
                        ring,
                        partition,
                        coveredReplicas(ring),
                        context.replicas().counts())
                && !awaitsAllSources(ring);
        isEnough |= wasDamaged && isLossAccepted.getAsBoolean();
        int failed = source == null ? 0 : failures.getOrDefault(source, 0);
        if (source != null && failed == 0) {
            read(ring, source);
        } else if (source != null && (failed < MAX_FAILURES || !isEnough)) {
            scheduleRetry(this::retry);
        } else if (isEnough) {
            LOG.debug("partition {}: caught up from {}", partition, read);
            finishRebuild(ring);
        } else {
            if (retries == 0) {
                LOG.info("partition {}: too few replicas are alive to catch up; waiting for more", partition);
            }
            scheduleRetry(this::next);
        }
    }

    /**
     * Returns whether a source is unread while a replication factor is lowered. It may have the only copy of a write
     * below QUORUM. A damaged node does not wait, because two of them would wait for each other.
     */
    private boolean awaitsAllSources(Ring ring) {
        return ReplicationSteps.isLowering(ring)
                && !wasDamaged
                && !read.containsAll(
                        RingSteps.sources(ring, context.environment().self(), partition));
    }

    /**
     * Marks damaged slots as rebuilt and adopts the sources' purge boundary, which is safe now that this node has their
     * data.
     */
    private void finishRebuild(Ring ring) {
        RepairStorage replica = context.environment().replica();
        int firstSlot = ring.firstSlot(partition);
        int lastSlot = firstSlot + ring.slotsPerPartition() - 1;
        if (!replica.isDamaged(firstSlot, lastSlot)) {
            adoptPurgeBoundary(firstSlot, lastSlot);
        } else if (!wasDamaged) {
            // Cells compared before the damage occurred may have been lost.
            end(new Failed("partition " + partition + " was damaged during catch-up"));
        } else {
            replica.rebuild().markRebuilt(firstSlot, lastSlot, () -> adoptPurgeBoundary(firstSlot, lastSlot));
        }
    }

    private void adoptPurgeBoundary(int firstSlot, int lastSlot) {
        if (purgeBoundaryMillis > context.environment().replica().purgeBoundary(firstSlot, lastSlot)) {
            context.environment()
                    .replica()
                    .purgeBoundaries()
                    .raise(firstSlot, lastSlot, purgeBoundaryMillis, this::complete);
        } else {
            complete();
        }
    }

    private void complete() {
        if (ended || !checkRing()) {
            return;
        }
        if (isDamaged(context.environment().ring().current())) {
            end(new Failed("partition " + partition + " was damaged again during catch-up"));
        } else {
            context.unrepaired().reset(context.environment().ring().current(), partition);
            end(counters.caughtUp(List.copyOf(read)));
        }
    }

    /** Retries after a backoff. Chooses the source again, because the best one may have changed. */
    private void retry() {
        Ring ring = context.environment().ring().current();
        NodeId source = nextSource(ring);
        if (source == null) {
            next();
        } else {
            read(ring, source);
        }
    }

    private Set<NodeId> coveredReplicas(Ring ring) {
        Set<NodeId> counted = new LinkedHashSet<>(read);

        if (ring.owners(partition).contains(context.environment().self()) && !isDamaged(ring)) {
            counted.add(context.environment().self());
        }
        return counted;
    }

    private boolean isDamaged(Ring ring) {
        int firstSlot = ring.firstSlot(partition);
        return context.environment().replica().isDamaged(firstSlot, firstSlot + ring.slotsPerPartition() - 1);
    }

    /** Returns the live, unread source with the fewest failures, preferring the nearest, or null if there is none. */
    private @Nullable NodeId nextSource(Ring ring) {
        // min() returns the first of equal elements, so ties follow the ring's preference order.
        return RingSteps.sources(ring, context.environment().self(), partition).stream()
                .filter(source -> !read.contains(source)
                        && context.environment().liveness().isAlive(source))
                .min(Comparator.<NodeId>comparingInt(source -> failures.getOrDefault(source, 0))
                        .thenComparingInt(source -> distance(ring, source)))
                .orElse(null);
    }

    private int distance(Ring ring, NodeId source) {
        Member local = ring.member(context.environment().self());
        Member remote = ring.member(source);
        if (local == null || remote == null || !local.region().equals(remote.region())) {
            return 2;
        }
        return local.zone().equals(remote.zone()) ? 0 : 1;
    }

    private void read(Ring ring, NodeId source) {
        OptionalInt minReplicas = minSharedFactor(ring, source);
        if (minReplicas.isEmpty()) {
            read.add(source);
            next();
            return;
        }
        int firstSlot = ring.firstSlot(partition);
        MerkleDiff.Scope scope = new MerkleDiff.Scope(
                partition,
                since,
                firstSlot,
                firstSlot + ring.slotsPerPartition() - 1,
                Selection.all(minReplicas.getAsInt()));
        int failed = failures.getOrDefault(source, 0);
        MerkleDiff diff = new MerkleDiff(context, scope, MerkleDiff.Mode.CATCH_UP, source, failed, counters, result -> {
            session = null;
            switch (result) {
                case MerkleDiff.Result.Completed completed -> {
                    purgeBoundaryMillis = Math.max(purgeBoundaryMillis, completed.purgeBoundaryMillis());
                    lastScope = scope;
                    lastResult = completed;
                    read.add(source);
                    next();
                }
                case MerkleDiff.Result.SourceFailed failure -> {
                    LOG.info(
                            "partition {}: source {} failed: {}",
                            partition,
                            context.environment().ring().nameOf(source),
                            failure.reason());
                    failures.merge(source, 1, Integer::sum);
                    lastScope = null;
                    next();
                }
                case MerkleDiff.Result.LocalFailed failure ->
                    end(new Failed("local storage failed: " + failure.detail()));
            }
        });
        session = diff;
        // An earlier attempt may have left cells that the local scan would miss.
        context.environment().replica().bulkWrites().afterWrites(scope.firstSlot(), scope.lastSlot(), () -> {
            if (!ended) {
                start(diff, scope);
            }
        });
    }

    private void start(MerkleDiff diff, MerkleDiff.Scope scope) {
        if (lastResult == null) {
            diff.startFromFirstSource();
        } else if (scope.equals(lastScope)) {
            diff.startAfter(lastResult);
        } else {
            diff.start();
        }
    }

    /**
     * Returns the lowest replication factor at which the source is a replica and this node is a current or next
     * replica. The source is not authoritative for caches with a lower factor: it may have stale data or none.
     */
    private OptionalInt minSharedFactor(Ring ring, NodeId source) {
        return context.replicas().counts().stream()
                .filter(count -> ring.owners(partition, count).contains(source) && storesCacheWith(ring, count))
                .mapToInt(Integer::intValue)
                .findFirst();
    }

    /** Returns whether this node is a current or next replica of a cache whose current factor is {@code count}. */
    private boolean storesCacheWith(Ring ring, int count) {
        NodeId self = context.environment().self();
        return ring.isOwner(self, partition, count)
                || ring.caches().values().stream()
                        .map(ring::replication)
                        .anyMatch(replication ->
                                replication.current() == count && ring.isOwner(self, partition, replication));
    }

    private void scheduleRetry(Runnable task) {
        context.environment().timers().after(context.backoff().after(retries++), () -> {
            if (!ended && checkRing()) {
                task.run();
            }
        });
    }

    private void end(BootstrapResult outcome) {
        cleanUp();
        callback.accept(outcome);
    }

    private void cleanUp() {
        ended = true;
        if (session != null) {
            session.cancel();
        }
        onEnded.accept(this);
    }
}
