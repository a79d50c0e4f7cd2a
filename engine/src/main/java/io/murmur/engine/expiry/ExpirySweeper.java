package io.murmur.engine.expiry;

import com.google.common.collect.SortedMultiset;
import com.google.common.collect.TreeMultiset;
import io.murmur.engine.feed.ChangeReporter;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Consistency;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.paxos.ExpiryCommits;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Deadline;
import io.murmur.spi.DeadlineIndex;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Acts on the {@linkplain Deadline deadlines} of a shard's cells when they are due (docs/design/eviction.md#expiry). It
 * commits the expiries that have events, deletes expired fields and members, and reports expired keys to change feeds.
 * The keys of a cache without events or feeds cause no work.
 *
 * <p>The first live replica of a key acts at the deadline. The other replicas check {@link #BACKUP_DELAY_MILLIS} later
 * whether anything is left to do, so a failure of the first replica needs no failover. Confined to the shard's thread.
 */
public final class ExpirySweeper implements CellObserver {

    static final int MAX_IN_FLIGHT = 256;
    static final long BACKUP_DELAY_MILLIS = 10_000;

    /**
     * If a replica still has a value this long after its expiry, the replica has probably missed a write that extended
     * the TTL.
     */
    private static final long MAX_SWEEP_DELAY_MILLIS = 1_000;

    private static final Duration TICK = Duration.ofMillis(50);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    /** The total size of a shard's queues. Each queue still gets at least {@link #MIN_QUEUE_BYTES}. */
    private static final long BUFFER_BYTES = 3 << 20;

    private static final long MIN_QUEUE_BYTES = 1 << 10;

    /**
     * The queues of one index, by partition.
     *
     * @param sinceMillis earlier deadlines are skipped, because no subscriber or consumer needs them
     */
    private record Index(long sinceMillis, Map<Integer, DeadlineQueue> queues) {}

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;
    private final DeadlineIndex deadlines;
    private final ChangeReporter reporter;
    private final RecentExpiries recent;
    private final Map<String, Index> indexes = new TreeMap<>();

    /** The queues whose first deadline may be due. They are served round-robin. */
    private final SequencedSet<DeadlineQueue> ready = new LinkedHashSet<>();

    /** The queues that wait for {@link #RETRY_DELAY}, because processing one of their deadlines has failed. */
    private final Set<DeadlineQueue> paused = new HashSet<>();

    /**
     * The times of the deadlines that are being processed. A deadline of the index {@link Deadline#CONTENTS} is entered
     * as {@link Cell#NEVER}, so that it does not delay purging.
     */
    private final SortedMultiset<Long> inFlight = TreeMultiset.create();

    private @Nullable BiConsumer<Key, Consumer<Boolean>> elementDeleter;

    private boolean hasRing;
    private boolean isTicking;
    private boolean isStopped;
    private boolean isDispatching;

    /**
     * Creates a sweeper, which is idle until {@link #cachesChanged} is called.
     *
     * @param reporter knows which caches have change-feed consumers, and receives their expiries
     */
    public ExpirySweeper(
            QuorumEnvironment environment,
            QuorumSettings settings,
            QuorumShard quorum,
            DeadlineIndex deadlines,
            ChangeReporter reporter) {
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
        this.deadlines = deadlines;
        this.reporter = reporter;
        this.recent = new RecentExpiries(environment, quorum.expiries());
    }

    /**
     * Sets the atomic operation that deletes some of a key's expired elements. Its callback receives true on success.
     */
    public void setElementDeleter(BiConsumer<Key, Consumer<Boolean>> deleter) {
        elementDeleter = deleter;
    }

    /** Adapts to the current ring, cache settings and change-feed consumers. */
    public void cachesChanged() {
        long recentMillis = environment.clock().wallMillis() - BACKUP_DELAY_MILLIS;
        Map<String, Long> since = new HashMap<>(elementDeleter == null ? Map.of() : Map.of(Deadline.CONTENTS, 0L));
        for (CacheSettings cache : settings.caches().all()) {
            boolean hasEvents = cache.events().contains(KeyEvent.EXPIRED);
            if (hasEvents || reporter.reportsExpiriesOf(cache.name())) {
                // After a restart, the event of any earlier expiry may be unpublished. A feed needs only recent
                // expiries, because a new consumer scans the cache.
                since.put(cache.name(), hasEvents && !hasRing ? 0 : recentMillis);
            }
        }
        indexes.keySet().retainAll(since.keySet());
        since.forEach((name, millis) -> indexes.putIfAbsent(name, new Index(millis, new TreeMap<>())));
        indexes.forEach(this::updateQueues);
        ready.clear();
        hasRing = true;
        if (!isTicking && !indexes.isEmpty()) {
            isTicking = true;
            tick();
        }
    }

    private void updateQueues(String name, Index index) {
        Ring ring = environment.ring().current();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (!settings.handlesPartition(partition)
                    || !(ring.owners(partition).contains(environment.self())
                            || ring.nextOwners(partition).contains(environment.self()))) {
                index.queues().remove(partition);
            } else if (!index.queues().containsKey(partition)) {
                index.queues()
                        .put(
                                partition,
                                new DeadlineQueue(
                                        name,
                                        ring.firstSlot(partition),
                                        ring.lastSlot(partition),
                                        index.sinceMillis()));
            }
        }
        long bytes = BUFFER_BYTES / indexes.size() / Math.max(1, index.queues().size());
        index.queues().values().forEach(queue -> queue.setMaxBytes(Math.max(MIN_QUEUE_BYTES, bytes)));
    }

    /** Stops the sweeper. Operations in flight still complete. */
    public void stop() {
        isStopped = true;
    }

    /**
     * Returns the earliest expiry time whose event may be unpublished. Values that expire at or after this time must
     * not be purged yet.
     */
    public long purgeLimitMillis() {
        return indexes.values().stream()
                .flatMap(index -> index.queues().values().stream())
                .filter(queue -> !queue.index().isEmpty())
                .mapToLong(DeadlineQueue::takenUpToMillis)
                .reduce(inFlight.isEmpty() ? Cell.NEVER : inFlight.elementSet().first(), Math::min);
    }

    // ---- writes

    @Override
    public void changed(Key key, @Nullable CellView previous, Cell current) {
        // The old deadline of an expiring element stays queued, because finding it would copy the previous value. An
        // outdated deadline only costs a read.
        if (previous != null && !indexes.isEmpty()) {
            update(key.cache(), key, previous, DeadlineQueue::remove);
            publishIfOverwritten(key, previous, current);
        }
        overwritten(key, current, true);
    }

    /**
     * Publishes the expiry event of an expired value that a plain write has replaced. The coordinator cannot publish
     * the event, because a plain write does not read the value.
     */
    private void publishIfOverwritten(Key key, CellView previous, Cell current) {
        long writtenMillis = current.lastChange().wallMillis();
        long atMillis = Deadline.timeIn(key.cache(), key, previous);
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache != null
                && atMillis <= writtenMillis
                && environment.clock().wallMillis() - atMillis < MAX_SWEEP_DELAY_MILLIS
                && Expiration.recordedIn(current) == null
                && quorum.plans().plan(key, cache.replicas()).hasPlainWrites(cache)
                && previous.toCell() instanceof Cell.Live value
                && quorum.context().expiry().needsEvent(key, value, writtenMillis)) {
            quorum.expiries().publish(key, ExpiringValue.expirationOf(value));
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        if (!indexes.isEmpty()) {
            update(key.cache(), key, written, DeadlineQueue::add);
            update(Deadline.CONTENTS, key, written, DeadlineQueue::add);
            recent.onStored(key, written);
        }
    }

    private void update(String name, Key key, CellView cell, BiConsumer<DeadlineQueue, Deadline> change) {
        long atMillis = Deadline.timeIn(name, key, cell);
        Index index = atMillis == Cell.NEVER ? null : indexes.get(name);
        DeadlineQueue queue = index == null
                ? null
                : index.queues().get(environment.ring().current().partitionOf(key.slot()));
        if (queue != null) {
            change.accept(queue, new Deadline(atMillis, key));
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // No deadline needs an update, because each key is read again when its deadline is due.
    }

    // ---- due deadlines

    private void tick() {
        if (isStopped) {
            return;
        }
        environment.timers().after(TICK, this::tick);
        recent.check();
        if (indexes.keySet().stream().anyMatch(this::isUnused)) {
            cachesChanged();
        }
        long nowMillis = environment.clock().wallMillis();

        for (Index index : indexes.values()) {
            for (DeadlineQueue queue : index.queues().values()) {
                if (queue.takenUpToMillis() <= nowMillis) {
                    ready.add(queue);
                }
            }
        }

        dispatch();
    }

    /** Returns whether an index is no longer needed, because its cache has neither expiry events nor a change feed. */
    private boolean isUnused(String index) {
        CacheSettings cache = index.isEmpty() ? null : settings.caches().get(index);
        return cache != null && !cache.events().contains(KeyEvent.EXPIRED) && !reporter.reportsExpiriesOf(index);
    }

    private void dispatch() {
        if (isDispatching) {
            return;
        }
        isDispatching = true;
        long nowMillis = environment.clock().wallMillis();
        // A sweep may complete synchronously, so the count also bounds this task's time on the event loop.
        for (int count = 0;
                count < MAX_IN_FLIGHT && inFlight.size() < MAX_IN_FLIGHT && !ready.isEmpty() && !isStopped; ) {
            count += startNext(ready.removeFirst(), nowMillis) ? 1 : 0;
        }
        isDispatching = false;
        if (!ready.isEmpty() && inFlight.isEmpty() && !isStopped) {
            environment.timers().after(Duration.ZERO, this::dispatch);
        }
    }

    /** Starts processing the first deadline of a queue. Returns false if the queue is paused or has no due deadline. */
    private boolean startNext(DeadlineQueue queue, long nowMillis) {
        if (paused.contains(queue)) {
            return false;
        }
        queue.refill(deadlines, () -> {
            ready.add(queue);
            dispatch();
        });
        Deadline next = queue.peek();
        if (next == null || next.atMillis() > nowMillis) {
            return false;
        }
        CacheSettings cache = settings.caches().get(next.key().cache());
        ReplicaPlan plan = cache == null ? null : quorum.plans().plan(next.key(), cache.replicas());
        boolean isFirst =
                plan != null && Integer.numberOfTrailingZeros(quorum.plans().alive(plan)) == plan.self();
        boolean isOnlyForFeed =
                !queue.index().isEmpty() && !quorum.context().expiry().hasEvent(next.key());
        // Wait until the value has expired on all clocks. Before that, the consumer's read would have to write a
        // tombstone.
        long delayMillis = isOnlyForFeed ? 3 * settings.maxClockDrift().toMillis() : 0;
        if (next.atMillis() + delayMillis + (isFirst ? 0 : BACKUP_DELAY_MILLIS) > nowMillis) {
            return false;
        }
        queue.remove(next);
        ready.add(queue);
        if (cache != null && plan != null && plan.self() >= 0 && (isFirst || !isOnlyForFeed)) {
            long atMillis = queue.index().isEmpty() ? Cell.NEVER : next.atMillis();
            inFlight.add(atMillis);
            sweep(queue.index(), next, cache, plan, isDone -> {
                inFlight.remove(atMillis);
                onSwept(queue, next, isDone);
            });
        }
        return true;
    }

    private void onSwept(DeadlineQueue queue, Deadline deadline, boolean isDone) {

        if (!isDone) {
            queue.add(deadline);
            if (paused.add(queue)) {
                environment.timers().after(RETRY_DELAY, () -> paused.remove(queue));
            }
        }
        dispatch();
    }

    /**
     * Reads a key, and processes the deadline if the key still has it. The callback receives false if the deadline must
     * be retried.
     */
    private void sweep(
            String index, Deadline deadline, CacheSettings cache, ReplicaPlan plan, Consumer<Boolean> callback) {
        Key key = deadline.key();
        environment.storage().read(key, outcome -> {
            long nowMillis = environment.clock().wallMillis();
            if (!(outcome instanceof ReadOutcome.Found found
                    && found.cell() instanceof Cell.Live value
                    && Deadline.timeIn(index, key, value) == deadline.atMillis())) {
                callback.accept(outcome instanceof ReadOutcome.Found);
            } else if (nowMillis < deadline.atMillis()) {
                // The clock has been set back since the deadline became due.
                callback.accept(false);
            } else if (quorum.context().expiry().needsEvent(key, value, nowMillis)) {
                commit(key, value, cache, plan, callback);
            } else if (elementDeleter != null && Cell.visible(value, nowMillis) != null) {
                elementDeleter.accept(key, callback);
            } else {
                if (!index.isEmpty()) {
                    reporter.expired(key);
                }
                callback.accept(true);
            }
        });
    }

    /**
     * Replaces an expired value with a tombstone, and publishes its event. If the cache has plain writes, this needs
     * all replicas, because any one of them may have a newer value. While one is down, only the event is published.
     */
    private void commit(Key key, Cell.Live value, CacheSettings cache, ReplicaPlan plan, Consumer<Boolean> callback) {
        boolean hasPlainWrites = plan.hasPlainWrites(cache);
        if (hasPlainWrites && quorum.plans().alive(plan) != plan.all()) {
            reporter.expired(key);
            quorum.expiries().publishIfAbsent(key, ExpiringValue.expirationOf(value), callback);
        } else {
            quorum.updateInBackground(
                    key,
                    hasPlainWrites ? Consistency.ALL : quorum.plans().rewriteLevel(plan),
                    ExpiryCommits.TRIGGER,
                    outcome -> callback.accept(outcome instanceof CasOutcome.Done<Cell>));
        }
    }
}
