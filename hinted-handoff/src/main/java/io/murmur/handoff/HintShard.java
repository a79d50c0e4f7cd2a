package io.murmur.handoff;

import io.murmur.model.Cell;
import io.murmur.model.Countdown;
import io.murmur.model.Counters;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.spi.Hints;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements hinted handoff for one shard (Dynamo, section 4.6). A stored hint survives crashes (invariant 1), and is
 * delivered when its target recovers, or to the key's new replicas. A dropped hint marks its partition for anti-entropy
 * repair, so replicas converge either way (invariant 4).
 *
 * <p>Except for {@link #open}, all methods and callbacks run on the shard's thread and never block.
 */
public final class HintShard implements Hints {

    private static final Logger LOG = LoggerFactory.getLogger(HintShard.class);

    private static final Duration TICK = Duration.ofSeconds(1);

    private final HintContext context;
    private final TreeMap<NodeId, TargetHints> targets = new TreeMap<>();
    private @Nullable Timer timer;
    private boolean hasStopped;

    private HintShard(HintEnvironment environment, HintSettings settings, IntConsumer onRepairNeeded) {
        this.context =
                HintContext.of(environment, settings, new PartitionsToRepair(environment.clock(), onRepairNeeded));
    }

    /**
     * Replays the shard's hint files. Performs blocking I/O, and need not run on the shard's thread: liveness checks
     * and background work are deferred until {@link #start}.
     *
     * @param onRepairNeeded called after {@link #start} for each partition that needs repair; not repeated until
     *     {@link #markRepaired} is called
     * @throws IOException if the directory cannot be listed or written; damaged hint files do not cause it
     */
    public static HintShard open(HintEnvironment environment, HintSettings settings, IntConsumer onRepairNeeded)
            throws IOException {
        HintShard shard = new HintShard(environment, settings, onRepairNeeded);
        shard.replay();
        return shard;
    }

    private void replay() throws IOException {
        HintReplay.Sink sink = new HintReplay.Sink() {
            @Override
            public void onFileNumber(long number) {
                context.lastFileNumber().accumulateAndGet(number, Math::max);
            }

            @Override
            public void file(HintFormat.Name name, long bytes, List<HintFormat.ParsedRecord> hints, long durableBytes) {
                targets.computeIfAbsent(name.target(), HintShard.this::newTarget)
                        .recovered(name.text(), bytes, hints, durableBytes);
            }

            @Override
            public void damaged(NodeId target) {
                context.recordDamagedFile(target);
            }
        };
        new HintReplay(context.environment(), context.settings(), sink).replay();
        if (!targets.isEmpty()) {
            long held = targets.values().stream()
                    .mapToLong(hints -> hints.log().size())
                    .sum();
            LOG.info("shard {} holds {} hints for {} nodes", context.settings().shard(), held, targets.size());
        }
    }

    /** Starts storing and delivering hints. */
    public void start() {
        context.toRepair().start();
        targets.values().forEach(TargetHints::start);
        tick();
    }

    private void tick() {
        for (TargetHints hints : List.copyOf(targets.values())) {
            hints.tick();
            if (hints.isUnused()) {
                targets.remove(hints.target());
            }
        }
        timer = context.environment().timers().after(TICK, this::tick);
    }

    /**
     * Stops accepting and delivering hints. Pending writes still complete and run their callbacks.
     *
     * @param callback called once all pending writes have finished
     */
    public void stop(Runnable callback) {
        hasStopped = true;
        Timers.cancel(timer);
        Runnable ended = Countdown.of(targets.size() + 1, callback);
        targets.values().forEach(hints -> hints.stop(ended));
        context.environment().shard().execute(ended);
    }

    @Override
    public void store(NodeId target, Key key, Cell cell, Consumer<Boolean> callback) {
        storeHint(target, key, cell, false, Invariants.once(callback));
    }

    private void redirect(NodeId owner, Key key, Cell cell, Consumer<Boolean> callback) {
        storeHint(owner, key, cell, true, callback);
    }

    private void storeHint(NodeId target, Key key, Cell cell, boolean isRedirected, Consumer<Boolean> callback) {
        if (hasStopped) {
            context.recordDrop(context.environment().ring().current().partitionOf(key.slot()), DropReason.STOPPED);
            callback.accept(false);
            return;
        }
        hintsFor(target).store(key, cell, isRedirected, callback);
    }

    private TargetHints hintsFor(NodeId target) {
        TargetHints known = targets.get(target);
        if (known != null) {
            return known;
        }
        TargetHints fresh = newTarget(target);
        fresh.start();
        targets.put(target, fresh);
        return fresh;
    }

    private TargetHints newTarget(NodeId target) {
        return new TargetHints(context, target, this::redirect);
    }

    /** Checks the queued hints against the new ring. */
    public void ringChanged() {
        if (!hasStopped) {
            List.copyOf(targets.values()).forEach(TargetHints::ringChanged);
        }
    }

    /**
     * Returns the partitions that need repair because hints were dropped. The set is not persisted; after a restart,
     * scheduled repairs cover all partitions.
     */
    public Set<Integer> partitionsToRepair() {
        return context.toRepair().partitions();
    }

    /**
     * Records that a partition was repaired on all replicas.
     *
     * @param startNanos the monotonic time at which the repair started; if a hint was dropped since, the partition is
     *     reported again
     */
    public void markRepaired(int partition, long startNanos) {
        context.toRepair().markRepaired(partition, startNanos);
    }

    /** Like {@link #markRepaired(int, long)}, but also covers hints dropped during the repair. */
    public void markRepaired(int partition) {
        markRepaired(partition, context.environment().clock().monotonicNanos());
    }

    /** Returns the targets that have hints or are down, sorted by node id. */
    public List<HintedNode> targets() {
        return targets.values().stream().map(TargetHints::report).toList();
    }

    /** Returns a snapshot of the statistics. */
    public HintStatistics statistics() {
        Counters<HintCounter> counters = context.counters().copy();
        for (TargetHints hints : targets.values()) {
            counters.add(HintCounter.QUEUED, hints.log().size());
            counters.add(HintCounter.QUEUED_BYTES, hints.log().queue().bytes());
        }
        counters.add(HintCounter.DISK_BYTES, context.usage().diskBytes());
        counters.add(
                HintCounter.PARTITIONS_TO_REPAIR,
                context.toRepair().partitions().size());
        return new HintStatistics(counters, context.drops().copy());
    }
}
