package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Loop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules a {@link CollectionSweep} for each collection in those partitions of one shard of which this node is the
 * first live replica. The sweeper learns of collections from local writes. A {@link CollectionCensus} finds the others:
 * the collections of a partition that this node has taken over, and the collections that the sweeper had no memory to
 * track. Confined to the shard's thread.
 */
public final class PageSweeper implements CellObserver {
    private static final Logger LOG = LoggerFactory.getLogger(PageSweeper.class);
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final int MAX_RUNNING = 16;

    /** Limits both how many collections without garbage are checked per tick, and how many the census adds per tick. */
    private static final int IDLE_CHECKS_PER_TICK = 50;

    /** The approximate memory of a tracked collection, most of which is its last root. */
    private static final int TRACKED_BYTES = 2048;

    private static final int MIN_TRACKED = 8;

    /**
     * One in this many tracked collections is reserved for the census. Only the census finds a deleted collection that
     * is not tracked, because such a collection has no further writes.
     */
    private static final int CENSUS_RESERVE_DIVISOR = 8;

    /**
     * When memory is short, collections of at least this size are the last to be forgotten. The census would find them
     * again, but the first round of a large collection is expensive.
     */
    private static final long LARGE_BYTES = 1 << 20;

    private final PageStore store;
    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Loop loop;
    private final CollectionCensus census;
    private final long maxTracked;

    /** The collections of each partition that this shard sweeps, by the key of their owner record. */
    private final Map<Integer, Map<Key, Tracked>> partitions = new TreeMap<>();

    private final Map<Key, Tracked> cleanByRootKey = new HashMap<>();
    private final Deque<Tracked> due = new ArrayDeque<>();
    private int trackedCount;
    private int running;
    private int censusBudget;
    private boolean isStopped;

    /** Creates the sweeper of a shard. It must be registered as an observer of the shard's storage. */
    public PageSweeper(PageStore store, QuorumEnvironment environment, QuorumSettings settings, Loop loop) {
        this.store = store;
        this.environment = environment;
        this.settings = settings;
        this.loop = loop;
        this.census = new CollectionCensus(environment.storage(), loop, this::onFound);
        this.maxTracked = Math.max(MIN_TRACKED, store.settings().sweepBytes() / TRACKED_BYTES / settings.shards());
    }

    /** Starts sweeping after a grace period. Call it once, when the node has a ring. */
    public void start() {
        loop.timers().after(store.settings().grace(), this::tick);
    }

    /** Starts no further rounds. */
    public void stop() {
        isStopped = true;
        due.clear();
    }

    private void tick() {
        if (isStopped) {
            return;
        }
        loop.timers().after(TICK, this::tick);
        Ring ring = environment.ring().current();
        updatePartitions(ring);
        long now = store.clock().monotonicNanos();
        partitions.values().forEach(collections -> collections.values().forEach(tracked -> tracked.queueIfDue(now)));
        startDue();
        censusBudget = Math.max(censusBudget, IDLE_CHECKS_PER_TICK);
        census.resume(ring);
    }

    private void updatePartitions(Ring ring) {
        for (int partition = 0; partition < ring.partitions(); partition++) {
            Map<Key, Tracked> collections = partitions.get(partition);
            boolean isResponsible =
                    settings.handlesPartition(partition) && environment.isFirstLiveReplica(ring, partition);
            if (isResponsible && collections == null) {
                partitions.put(partition, new LinkedHashMap<>());
                census.add(partition);
            } else if (!isResponsible && collections != null) {
                List.copyOf(collections.values()).forEach(Tracked::forget);
                partitions.remove(partition);
            }
        }
    }

    private void startDue() {
        while (running < MAX_RUNNING && !due.isEmpty()) {
            due.remove().run();
        }
    }

    private boolean onFound(Key key) {
        if (censusBudget == 0 || trackedCount >= maxTracked) {
            return false;
        }
        int before = trackedCount;
        track(key, maxTracked);
        censusBudget -= trackedCount - before;
        return true;
    }

    /**
     * Returns the schedule of the collection to which a page or an owner record belongs, and starts tracking it if
     * fewer than {@code limit} collections are tracked. Returns null if this shard cannot sweep the collection now.
     */
    private @Nullable Tracked track(Key key, long limit) {
        CollectionId id = PageKeys.collectionOf(key);
        Map<Key, Tracked> collections = id == null ? null : partitions.get(partitionOf(key));
        if (id == null || collections == null) {
            return null;
        }
        Key ownerKey = PageKeys.owner(key.cache(), id);
        Tracked tracked = collections.get(ownerKey);
        if (tracked == null && trackedCount >= limit) {
            census.add(partitionOf(key));
        } else if (tracked == null) {
            tracked = new Tracked(collections, ownerKey, id);
            collections.put(ownerKey, tracked);
            trackedCount++;
        }
        return tracked;
    }

    private int partitionOf(Key key) {
        return environment.ring().current().partitionOf(key.slot());
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        Tracked tracked = written instanceof Cell.Live && !partitions.isEmpty()
                ? track(key, maxTracked - maxTracked / CENSUS_RESERVE_DIVISOR)
                : null;
        if (tracked != null) {
            tracked.sweep.onWrite(PageKeys.nameOf(key));
            tracked.wake();
        } else if (!cleanByRootKey.isEmpty()) {
            wakeChangedRoots(key, written.version());
        }
    }

    private void wakeChangedRoots(Key key, Version version) {
        Tracked changed = cleanByRootKey.get(key);
        if (changed != null) {
            changed.wake();
        } else if (RangeTombstone.isKey(key)) {
            String cache = RangeTombstone.cacheOf(key.cache());
            for (Tracked tracked :
                    partitions.getOrDefault(partitionOf(key), Map.of()).values()) {
                CollectionSweep.Clean root = tracked.clean;
                if (root != null
                        && root.key().cache().equals(cache)
                        && !root.lastChange().isAfter(version)) {
                    tracked.wake();
                }
            }
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {}

    /** The schedule of one collection. */
    private final class Tracked {
        private final Map<Key, Tracked> collections;
        private final Key ownerKey;
        private final CollectionSweep sweep;
        private CollectionSweep.@Nullable Clean clean;
        private long dueNanos;
        private boolean isBusy;

        Tracked(Map<Key, Tracked> collections, Key ownerKey, CollectionId id) {
            this.collections = collections;
            this.ownerKey = ownerKey;
            this.sweep = new CollectionSweep(store, environment.storage(), ownerKey, id);
            runAfter(store.settings().grace().toMillis());
        }

        private void runAfter(long millis) {
            dueNanos =
                    store.clock().monotonicNanos() + Duration.ofMillis(millis).toNanos();
        }

        /**
         * Makes the next round due now if the last one found no garbage. Otherwise it must wait for the grace period.
         */
        void wake() {
            if (clean != null) {
                cleanByRootKey.remove(clean.key(), this);
                clean = null;
                runAfter(0);
            }
        }

        void queueIfDue(long nowNanos) {
            if (!isBusy && nowNanos - dueNanos >= 0) {
                wake();
                isBusy = true;
                due.add(this);
            }
        }

        void run() {
            running++;
            PageRequests.inBackground(store, loop).whenDone(sweep.run(), done -> onRoundEnd(), failure -> {
                LOG.debug("cannot sweep a collection of {}: {}", ownerKey.cache(), failure.message());
                onRoundEnd();
            });
        }

        private void onRoundEnd() {
            running--;
            isBusy = false;
            runAfter(store.settings().grace().toMillis());
            CollectionSweep.Clean root = sweep.clean();
            if (sweep.isDeleted() || settings.caches().getIncludingClosed(ownerKey.cache()) == null) {
                // This collection was garbage, so there may be more. Let the CollectionCensus find two more.
                censusBudget = (int) Math.min(maxTracked, censusBudget + 2L);
                forget();
            } else if (shouldMakeRoom(root != null)) {
                census.add(partitionOf(ownerKey));
                forget();
            } else if (root != null && collections.containsKey(ownerKey)) {
                watch(root);
            }
            startDue();
        }

        /**
         * Returns whether to stop tracking this collection, so that another can be swept. This includes small
         * collections that keep changing: they always have garbage, and could otherwise keep all others from being
         * swept.
         */
        private boolean shouldMakeRoom(boolean isClean) {
            boolean isSmall = sweep.isSweptAndSmallerThan(LARGE_BYTES);
            return (isClean || isSmall) && trackedCount > maxTracked * (isClean && isSmall ? 0.5 : 0.75);
        }

        /**
         * Delays the next round until the root is written locally. Also schedules a periodic check, because a renamed
         * root may be on another shard or node.
         */
        private void watch(CollectionSweep.Clean root) {
            clean = root;
            cleanByRootKey.put(root.key(), this);
            long pollMillis = TICK.toMillis() * trackedCount / IDLE_CHECKS_PER_TICK;
            long ttlMillis = root.expiresAtMillis() - store.clock().wallMillis();
            runAfter(Math.max(store.settings().grace().toMillis(), Math.min(pollMillis, ttlMillis)));
        }

        void forget() {
            wake();
            if (collections.remove(ownerKey, this)) {
                trackedCount--;
            }
        }
    }
}
