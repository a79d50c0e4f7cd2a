package io.murmur.engine;

import io.murmur.model.CacheRange;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Units;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Loop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the data of partitions that this node no longer owns (docs/design/membership.md#cleanup). Ownership is per
 * cache, because caches may have different replication factors.
 *
 * <p>A pass finds the unowned ranges that have cells, sends the ranges' current replicas the writes that they lack (the
 * <i>handover</i>), and removes the ranges. It runs only on a member, and only while no ring change is in progress. Its
 * work follows from the ring and the stored data, so it needs no persistent state, and continues after a crash or
 * missed epochs.
 *
 * <p>Range tombstones are handed over but not removed. They are small, and hide the cells that an interrupted removal
 * leaves.
 *
 * <p>Use it only on the control loop, unless a method is documented as thread-safe.
 */
public final class Cleanup {

    /** The minimum time for which a server keeps a partition's data after it has lost ownership. */
    public static final Duration MIN_DELAY = Duration.ofSeconds(30);

    /**
     * After a pass without work, the next pass waits this many times longer. Such a pass finds the cells that delayed
     * repairs have written.
     */
    private static final int IDLE_DELAY_FACTOR = 100;

    private static final Logger LOG = LoggerFactory.getLogger(Cleanup.class);

    private final NodeId self;
    private final Duration delay;
    private final Duration hintWindow;
    private final Loop control;
    private final CleanupSteps steps;
    private final AtomicLong freedBytes = new AtomicLong();
    private volatile long pendingPartitions;
    private @Nullable Pass pass;

    Cleanup(EngineSettings settings, Loop control, CleanupSteps steps) {
        this.self = settings.self().id();
        this.delay = settings.cleanupDelay();
        this.hintWindow = settings.hints().apply(0).window();
        this.control = control;
        this.steps = steps;
    }

    /** Returns the number of partitions in which the last pass found unowned data. Thread-safe. */
    public long pendingPartitions() {
        return pendingPartitions;
    }

    /** Returns the number of bytes freed since the node started. Thread-safe. */
    public long freedBytes() {
        return freedBytes.get();
    }

    /** Restarts the cleanup if ownership changes. Call it before any shard can see {@code next}. */
    void beforeAdopting(Ring next) {
        boolean isAllowed = next.transition() == null && next.member(self) != null;
        if (pass != null && !(isAllowed && hasSameOwnership(pass.ring, next))) {
            pass.end();
            pendingPartitions = 0;
        }
        if (pass == null && isAllowed && mayHaveUnownedData(next)) {
            schedule(next, delay);
        }
    }

    private static boolean hasSameOwnership(Ring before, Ring after) {
        return before.replicas() == after.replicas()
                && IntStream.range(0, before.partitions())
                        .allMatch(partition -> before.ownershipEpoch(partition) == after.ownershipEpoch(partition))
                && Stream.concat(before.caches().keySet().stream(), after.caches().keySet().stream())
                        .allMatch(cache -> replicasOf(before, cache) == replicasOf(after, cache));
    }

    /** Returns a cache's replication factor. Internal, dropped and future caches count as stored on all owners. */
    private static int replicasOf(Ring ring, String cache) {
        CacheSettings settings = ring.caches().get(Key.baseCache(cache));
        return settings == null ? ring.replicas() : settings.replicas();
    }

    private boolean mayHaveUnownedData(Ring ring) {
        int fewest = ring.caches().values().stream()
                .mapToInt(CacheSettings::replicas)
                .min()
                .orElse(ring.replicas());
        return ring.epoch() > 1 && unownedPartitions(ring, fewest).findAny().isPresent();
    }

    private IntStream unownedPartitions(Ring ring, int replicas) {
        return IntStream.range(0, ring.partitions()).filter(partition -> !ring.isOwner(self, partition, replicas));
    }

    private void schedule(Ring ring, Duration after) {
        Pass next = new Pass(ring);
        pass = next;
        next.cancelStep = control.timers().after(after, next::start)::cancel;
    }

    private static long countPartitions(List<CacheRange> ranges) {
        return ranges.stream()
                .filter(range -> !range.holdsRangeTombstones())
                .map(CacheRange::firstSlot)
                .distinct()
                .count();
    }

    /** One attempt to remove all data that this node does not own in a ring. */
    private final class Pass {
        private final Ring ring;
        private final List<CacheRange> removable = new ArrayList<>();
        private final List<CacheRange> postponed = new ArrayList<>();
        private Runnable cancelStep = () -> {};

        Pass(Ring ring) {
            this.ring = ring;
        }

        void start() {
            steps.findStored(
                    this::unownedRanges,
                    stored -> resume(() -> {
                        pendingPartitions = countPartitions(stored);
                        handOver(stored.iterator());
                    }));
        }

        private List<CacheRange> unownedRanges(String cache) {
            return unownedPartitions(ring, replicasOf(ring, cache))
                    .map(ring::firstSlot)
                    .mapToObj(first -> new CacheRange(cache, first, first + ring.slotsPerPartition() - 1))
                    .toList();
        }

        private void handOver(Iterator<CacheRange> ranges) {
            if (!ranges.hasNext()) {
                remove();
                return;
            }
            CacheRange range = ranges.next();
            steps.handOver(
                    ring,
                    range,
                    hintWindow,
                    isDone -> resume(() -> {
                        if (!isDone) {
                            postponed.add(range);
                        } else if (!range.holdsRangeTombstones()) {
                            removable.add(range);
                        }
                        handOver(ranges);
                    }));
        }

        private void remove() {
            if (countPartitions(postponed) > 0) {
                LOG.info(
                        "cleanup of {} partitions is postponed, because their replicas may lack recent writes"
                                + " and are unavailable; check 'murmur status'",
                        countPartitions(postponed));
            }
            if (removable.isEmpty()) {
                schedule(ring, postponed.isEmpty() ? delay.multipliedBy(IDLE_DELAY_FACTOR) : delay);
                return;
            }
            cancelStep = steps.remove(List.copyOf(removable), bytes -> {
                freedBytes.addAndGet(bytes);
                LOG.info(
                        "cleanup freed {} in {} partitions that this node no longer owns",
                        Units.bytes(bytes),
                        countPartitions(removable));
                resume(() -> {
                    end();
                    schedule(ring, delay);
                });
            });
        }

        void end() {
            pass = null;
            cancelStep.run();
        }

        /** Continues on the control loop, unless this pass has ended. */
        private void resume(Runnable step) {
            control.execute(() -> {
                if (equals(pass)) {
                    step.run();
                }
            });
        }
    }
}
