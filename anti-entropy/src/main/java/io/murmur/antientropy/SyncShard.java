package io.murmur.antientropy;

import io.murmur.model.Backoff;
import io.murmur.model.CacheRange;
import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.spi.RingSource;
import io.murmur.spi.Throttle;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs anti-entropy for one shard: periodic repairs, catch-ups of newly assigned partitions, and rebuilds of damaged
 * ones. Also serves these requests for other nodes.
 *
 * <p>All methods and callbacks run on the shard's thread and never block.
 */
public final class SyncShard {

    /** Each step of a scan seeks in every SSTable. Scans that do little for each entry take larger steps. */
    private static final int STEP_SCALE = 8;

    /** The same for the scans of all cells, whose steps take about a millisecond. */
    private static final int PACED_STEP_SCALE = 4;

    private final SyncCounters counters = new SyncCounters();

    private final PinnedSlots pinnedSlots;
    private final SyncContext context;
    private final SyncRequestHandler source;
    private final RepairScheduler scheduler;
    private final PartitionRebuilder rebuilds;
    private final List<PartitionBootstrap> running = new ArrayList<>();

    /** The ring from which the replication factors were loaded. */
    private @Nullable Ring factorsRing;

    private LongSupplier purgeLimit = () -> Long.MAX_VALUE;

    /**
     * Creates the shard's anti-entropy. Must be called before the shard's storage is first used.
     *
     * @param listener notified of repair rounds
     */
    public SyncShard(SyncEnvironment environment, SyncSettings settings, RepairListener listener) {
        Backoff backoff =
                Backoff.doubling(settings.minBackoff(), settings.maxBackoff()).withJitter(environment.random());
        ReplicationFactors replicas =
                new ReplicationFactors(() -> factorsInRing(settings.replicas().get()));
        Executor pause = step -> environment.timers().after(Duration.ZERO, step);

        SteppedScan intactScan = new SteppedScan(environment.storage()::scan, pause);
        UnrepairedCells unrepaired = new UnrepairedCells(environment.replica().watermarks());
        CacheScan cacheScan = new CacheScan(intactScan, environment.storage(), environment.clock());
        SteppedScan largeSteps = new SteppedScan(
                environment.storage()::scan,
                pause,
                STEP_SCALE * SteppedScan.MAX_ENTRIES,
                STEP_SCALE * SteppedScan.STEP_BYTES);
        SteppedScan pacedSteps = new SteppedScan(
                environment.storage()::scan,
                pause,
                PACED_STEP_SCALE * SteppedScan.MAX_ENTRIES,
                PACED_STEP_SCALE * SteppedScan.STEP_BYTES);
        PacedScans pace = new PacedScans(environment.clock(), environment.timers());
        this.pinnedSlots = new PinnedSlots(new CacheScan(largeSteps, environment.storage(), environment.clock()));
        this.context = new SyncContext(
                environment.withRing(new RefreshingRingSource(environment.ring())),
                settings,
                replicas,
                backoff,
                new Throttle(settings.bytesPerSecond(), environment.clock().monotonicNanos()),
                new RepairWriter(environment.replica()::write, environment.timers(), backoff),
                new RepairWriter(environment.replica()::writeForCatchUp, environment.timers(), backoff),
                new BulkCopyQueue(environment.replica().bulkWrites(), environment.timers()),
                new SelectiveScan(intactScan, pacedSteps, pace, environment.storage()::scanSince, replicas),
                new SelectiveScan(intactScan, pacedSteps, pace, environment.replica()::scanSince, replicas),
                unrepaired,
                () -> purgeLimit.getAsLong(),
                counters);
        this.scheduler = new RepairScheduler(context, listener);
        this.source = new SyncRequestHandler(context, cacheScan, pinnedSlots, scheduler, counters);
        this.rebuilds = new PartitionRebuilder(context, this::catchUp);
        environment.replica().observerRegistry().accept(unrepaired.and(pinnedSlots));
    }

    /** Sets the source of the time, in epoch milliseconds, beyond which this shard's repairs raise no purge boundary. */
    public void limitPurges(LongSupplier limit) {
        purgeLimit = limit;
    }

    /** Starts scheduled repairs and rebuilds. Call once, after the first ring is available. */
    public void start() {
        context.replicas().refresh();
        rebuilds.start();
        scheduler.start();
    }

    /** Records that this node has restarted, so that its partitions count as {@linkplain #unverifiedPartitions unverified}. */
    public void onRestart() {
        scheduler.onRestart();
    }

    /**
     * Returns the number of this shard's partitions in which a replica may lack writes that no hint covers. Since their
     * last complete repair, a hint was dropped, an owner was down, the partition has moved, or this node has
     * restarted.
     */
    public int unverifiedPartitions() {
        return scheduler.unverifiedPartitions();
    }

    /** Handles a request from another node. No reply is sent if the request's deadline passes first. */
    public void receive(NodeId from, SyncRequest request) {
        source.receive(from, request);
    }

    /** Handles a ring change. Running catch-ups of partitions whose owners changed fail. */
    public void ringChanged() {
        context.replicas().refresh();
        List.copyOf(running).forEach(PartitionBootstrap::checkRing);
        pinnedSlots.retain(context.settings().replicas().get().keySet());
        source.ringChanged();
        scheduler.ringChanged();
        rebuilds.startIfDue();
    }

    /** Overrides the factors of the cache definitions, which may belong to a newer ring, with those of the ring. */
    private Map<String, Integer> factorsInRing(Map<String, Integer> defined) {
        Map<String, Integer> factors = new HashMap<>(defined);
        Ring ring = factorsRing;
        if (ring != null) {
            factors.replaceAll(
                    (cache, replicas) -> ring.replication(cache, replicas).current());
        }
        return factors;
    }

    /** Reloads the replication factors as soon as a new ring is visible, which may be before {@link #ringChanged}. */
    private final class RefreshingRingSource implements RingSource {
        private final RingSource rings;

        RefreshingRingSource(RingSource rings) {
            this.rings = rings;
        }

        @Override
        public Ring current() {
            Ring ring = rings.current();
            if (factorsRing == null || factorsRing.epoch() != ring.epoch()) {
                factorsRing = ring;
                context.replicas().refresh();
            }
            return ring;
        }

        @Override
        public void fetchNewerFrom(NodeId node) {
            rings.fetchNewerFrom(node);
        }
    }

    /**
     * Fetches one of this shard's partitions from its owners in the current ring. Runs without a time limit until
     * enough owners have been read. Idempotent, and cheap if this node is already up to date.
     *
     * @param partition a partition of which this node is a current or next owner; otherwise the catch-up fails
     * @param callback called once, after this method returns, unless the task is cancelled
     */
    public BootstrapTask catchUp(int partition, Consumer<BootstrapTask.BootstrapResult> callback) {
        PartitionBootstrap sync = new PartitionBootstrap(
                context,
                partition,
                counters.newChild(),
                () -> rebuilds.isLossAccepted(partition),
                callback,
                running::remove);
        running.add(sync);
        sync.start();
        return sync;
    }

    /**
     * Repairs the given partitions of this shard now, ahead of schedule.
     *
     * @param partitions the partitions to repair; any that this node does not own are reported as incomplete
     * @param isFull whether to compare all cells, and not only those written since the last complete repair
     * @param callback called once with the combined outcome
     */
    public void repair(Collection<Integer> partitions, boolean isFull, Consumer<RepairOutcome> callback) {
        scheduler.repair(partitions, isFull, callback);
    }

    /**
     * Computes the Merkle root of each given partition, over the caches that all owners replicate. Equal roots mean
     * equal data. Reads all their cells. Damaged partitions are omitted.
     *
     * @param callback called once with the roots by partition
     */
    public void digests(Collection<Integer> partitions, Consumer<Map<Integer, SlotDigest>> callback) {
        digests(List.copyOf(partitions), 0, new TreeMap<>(), callback);
    }

    private void digests(
            List<Integer> partitions,
            int next,
            Map<Integer, SlotDigest> found,
            Consumer<Map<Integer, SlotDigest>> callback) {
        if (next == partitions.size()) {
            callback.accept(found);
            return;
        }
        int partition = partitions.get(next);
        Ring ring = context.environment().ring().current();
        Selection all = Selection.all(ring.replicas());
        context.scan().digests(all, ring.firstSlot(partition), ring.lastSlot(partition), () -> true, (end, digests) -> {
            if (end instanceof SteppedScan.Result.Completed) {
                found.put(partition, Digests.sum(digests));
            }
            context.environment().timers().after(Duration.ZERO, () -> digests(partitions, next + 1, found, callback));
        });
    }

    /**
     * Sends the recent writes that only this node has to the replicas of a range.
     *
     * @param ring a ring without a transition, in which this node does not own the range
     * @param range one cache's part of one of this shard's partitions
     * @param callback called once, with whether the local cells are no longer needed
     */
    public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
        new Handover(context, ring, range, hintWindow, callback).start();
    }

    /** Lets the rebuilds of the currently damaged partitions complete with the sources that are available. */
    public void acceptLoss() {
        rebuilds.acceptLoss();
    }

    /** Records that a replica has missed a write, and schedules an early repair if this node owns the partition. */
    public void markForRepair(int partition) {
        scheduler.markForRepair(partition);
    }

    /**
     * Returns the time since the partition's last completed repair, or empty if there was none since this node started
     * or became an owner.
     */
    public OptionalLong millisSinceCompleted(int partition) {
        return scheduler.millisSinceCompleted(partition);
    }

    /**
     * Returns the partition that has gone longest without a completed repair, or empty if this node owns none in this
     * shard.
     */
    public OptionalInt longestUnsynced() {
        return scheduler.longestUnsynced();
    }

    /** Returns a snapshot of the statistics. Call on the shard's thread. */
    public Counters<SyncCounter> statistics() {
        return counters.snapshot()
                .with(SyncCounter.SERVING, source.serving())
                .with(SyncCounter.CATCH_UPS, running.size())
                .with(SyncCounter.ROUNDS, scheduler.isRunning() ? 1 : 0)
                .with(SyncCounter.REBUILDS, rebuilds.running())
                .with(SyncCounter.LONGEST_UNSYNCED_MILLIS, scheduler.longestUnsyncedMillis());
    }
}
