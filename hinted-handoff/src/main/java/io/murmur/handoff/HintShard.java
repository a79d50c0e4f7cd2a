package io.murmur.handoff;

import io.murmur.cluster.Hints;
import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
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
 * One shard's hints (Dynamo, section 4.6). What is kept for a node that is away survives any crash of this one (invariant 1), and is given
 * to the node when it is back, or to whoever owns the key then. What is not kept, or not to be given any more, is owed to anti-entropy, so
 * that in the end all owners are equal either way (invariant 4).
 *
 * <p>All calls and callbacks on the shard's thread, but for {@link #open}; nothing blocks.
 */
public final class HintShard implements Hints {

    private static final Logger LOG = LoggerFactory.getLogger(HintShard.class);

    private static final Duration TICK = Duration.ofSeconds(1);

    private final HintContext context;
    private final TreeMap<NodeId, TargetHints> targets = new TreeMap<>();
    private @Nullable Timer timer;
    private boolean hasStopped;

    private HintShard(HintEnvironment environment, HintSettings settings, IntConsumer owes) {
        this.context = HintContext.of(environment, settings, new PartitionsToRepair(owes));
    }

    /**
     * Reads back what is on disk; blocks. May be called on any thread: nothing but this shard's own index is touched, and only {@link #start}
     * looks at who is alive, and deletes what is not needed.
     *
     * @param owes is told of each partition that is owed to anti-entropy, from {@link #start} on; once, until it is {@link #settled}
     * @throws IOException when the disk cannot be listed or written; not for anything that is in a file of hints
     */
    public static HintShard open(HintEnvironment environment, HintSettings settings, IntConsumer owes)
            throws IOException {
        HintShard shard = new HintShard(environment, settings, owes);
        shard.replay();
        return shard;
    }

    private void replay() throws IOException {
        HintReplay.Sink sink = new HintReplay.Sink() {
            @Override
            public void numbered(long number) {
                context.lastNumber().accumulateAndGet(number, Math::max);
            }

            @Override
            public void file(HintFormat.Name name, long bytes, List<HintFormat.Found> hints, long sureBytes) {
                targets.computeIfAbsent(name.target(), HintShard.this::newTarget)
                        .found(name.text(), bytes, hints, sureBytes);
            }

            @Override
            public void damaged(NodeId target) {
                context.counters().recordDamagedFile();
                owesAllOf(target);
            }
        };
        new HintReplay(context.environment(), context.settings(), sink).replay();
        if (!targets.isEmpty()) {
            long held = targets.values().stream()
                    .mapToLong(hints -> hints.log().queue().size())
                    .sum();
            LOG.info(
                    "{}: shard {} holds {} hints for {} nodes",
                    context.environment().self().abbreviated(),
                    context.settings().shard(),
                    held,
                    targets.size());
        }
    }

    /** Which keys were lost is not known, and the file may be of a time with another number of shards: so all that the node owns is owed. */
    private void owesAllOf(NodeId target) {
        Ring ring = context.environment().ring().current();
        boolean isMember = ring.member(target) != null;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (!isMember || ring.isOwner(target, partition, ring.replicas())) {
                context.owed().add(partition);
            }
        }
    }

    /** Begins to keep hints and to hand them over. */
    public void start() {
        context.owed().begin();
        targets.values().forEach(TargetHints::begin);
        tick();
    }

    private void tick() {
        for (TargetHints hints : List.copyOf(targets.values())) {
            hints.tick();
            if (hints.isNeedless()) {
                targets.remove(hints.target());
            }
        }
        timer = context.environment().timers().after(TICK, this::tick);
    }

    /**
     * Nothing new is begun from now on; what is being written still is, and told.
     *
     * @param then called once nothing is being written any more
     */
    public void stop(Runnable then) {
        hasStopped = true;
        if (timer != null) {
            timer.cancel();
        }
        int[] left = {targets.size() + 1};
        Runnable ended = () -> {
            if (--left[0] == 0) {
                then.run();
            }
        };
        targets.values().forEach(hints -> hints.end(ended));
        context.environment().shard().execute(ended);
    }

    @Override
    public void keep(NodeId target, Key key, Cell cell, Consumer<Boolean> then) {
        keep(target, key, cell, false, then);
    }

    private void redirect(NodeId owner, Key key, Cell cell, Consumer<Boolean> then) {
        keep(owner, key, cell, true, then);
    }

    private void keep(NodeId target, Key key, Cell cell, boolean isRedirected, Consumer<Boolean> then) {
        if (hasStopped) {
            context.lost(context.environment().ring().current().partitionOf(key.slot()), DropReason.STOPPED);
            then.accept(false);
            return;
        }
        hintsFor(target).keep(key, cell, isRedirected, then);
    }

    private TargetHints hintsFor(NodeId target) {
        TargetHints known = targets.get(target);
        if (known != null) {
            return known;
        }
        TargetHints fresh = newTarget(target);
        fresh.begin();
        targets.put(target, fresh);
        return fresh;
    }

    private TargetHints newTarget(NodeId target) {
        return new TargetHints(context, target, this::redirect);
    }

    /** The ring this shard sees is another. */
    public void ringChanged() {
        if (!hasStopped) {
            List.copyOf(targets.values()).forEach(TargetHints::ringChanged);
        }
    }

    /** The partitions that are owed to anti-entropy. In memory only: after a restart its regular rounds come to each. */
    public Set<Integer> owedPartitions() {
        return context.owed().partitions();
    }

    /** To be taken before anti-entropy begins with a partition: what is owed by then, it mends. */
    public long owedMark() {
        return context.owed().mark();
    }

    /**
     * Anti-entropy has mended a partition among all its owners.
     *
     * @param asOf the {@link #owedMark} of before it began; if more has come to be owed since, the partition is told to be owed once more
     */
    public void settled(int partition, long asOf) {
        context.owed().settled(partition, asOf);
    }

    /** As {@link #settled(int, long)}, whatever has come to be owed meanwhile. */
    public void settled(int partition) {
        settled(partition, context.owed().mark());
    }

    /** The nodes for which there are hints, or which are away, by id. */
    public List<HintedNode> targets() {
        return targets.values().stream().map(TargetHints::report).toList();
    }

    /** A snapshot of the counts. */
    public HintStatistics statistics() {
        long held = 0;
        long heldBytes = 0;
        for (TargetHints hints : targets.values()) {
            held += hints.log().queue().size();
            heldBytes += hints.log().queue().bytes();
        }
        return context.counters()
                .snapshot(
                        held,
                        heldBytes,
                        context.usage().diskBytes(),
                        context.owed().partitions().size());
    }
}
