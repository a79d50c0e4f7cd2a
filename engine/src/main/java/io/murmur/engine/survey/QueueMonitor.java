package io.murmur.engine.survey;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Countdown;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.lock.Permits;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most urgent queues and locks of one shard. A write only records its key. A refresh reads the recorded keys
 * and the keys that are already known, so its cost does not depend on the size of the data. Scans supply the queues and
 * locks that have not been written recently. Confined to the shard's thread.
 */
final class QueueMonitor implements CellObserver {

    /** How long requests wait for a refresh. After this time they get a result in which some values are older. */
    private static final Duration MAX_WAIT = Duration.ofMillis(600);

    /** The number of keys that are read in one event-loop iteration. */
    private static final int BATCH_SIZE = 32;

    private final SurveyEnvironment environment;
    private final Map<WatchedKind, RecentKeys> written = new EnumMap<>(WatchedKind.class);
    private final Map<Ranking, Map<Key, Finding>> findings = new HashMap<>();

    private @Nullable SurveyAssignment assignment;
    private long changeCount;

    /** Null unless a refresh is running. */
    private @Nullable CompletableFuture<Void> awaited;

    /**
     * The start time of the last completed refresh, or of the first refresh while none has completed. Null before the
     * first refresh.
     */
    private @Nullable Long refreshedNanos;

    /** The duration of the last completed refresh. */
    private long busyNanos;

    /** Identifies a group of keys that compete for one {@linkplain WatchedKind#capacity capacity}. */
    private record Ranking(String cache, WatchedKind kind) {}

    QueueMonitor(SurveyEnvironment environment) {
        this.environment = environment;
        for (WatchedKind kind : WatchedKind.values()) {
            written.put(kind, new RecentKeys());
        }
    }

    @Override
    public void overwritten(Key key, Cell cell, boolean isVisible) {
        changeCount++;
        WatchedKind kind = cell instanceof Cell.Live live ? WatchedKind.of(key, live) : null;
        if (kind != null) {
            written(kind).add(key);
        } else if (Permits.hasLeases(key)) {
            // Forget a released lock. Otherwise briefly held locks would displace the locks that are still held.
            written(WatchedKind.LEASES).remove(key);
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        changeCount++;
    }

    private RecentKeys written(WatchedKind kind) {
        return Objects.requireNonNull(written.get(kind));
    }

    /** Returns a number that grows with every change of the shard's storage. */
    long changeCount() {
        return changeCount;
    }

    void setAssignment(SurveyAssignment current) {
        assignment = current;
    }

    private boolean isAssigned(Key key) {
        Ring ring = Objects.requireNonNull(assignment).ring();
        CacheSettings cache = key.cache().equals(Caches.LOCKS)
                ? Caches.locks(ring)
                : environment.caches().getForClient(key.cache());
        return cache != null && assignment.covers(cache, ring.partitionOf(key.slot()));
    }

    /** Adds values that a scan has found, unless they are known. May run the callback before it returns. */
    void addScanned(List<Storage.KeyedCell> entries, Runnable callback) {
        inBatches(
                entries,
                (entry, onDone) -> {
                    if (isAssigned(entry.key()) && find(entry.key()) == null) {
                        update(entry.key(), entry.cell(), onDone);
                    } else {
                        onDone.run();
                    }
                },
                callback);
    }

    /**
     * Reads the written and the known keys, unless the last refresh is too recent for the pace. Completes within
     * {@link #MAX_WAIT}.
     */
    CompletableFuture<Void> refresh(SurveyPace pace) {
        if (awaited != null) {
            return awaited;
        }
        long startNanos = now();
        if (refreshedNanos == null) {
            refreshedNanos = startNanos;
        } else if (startNanos - refreshedNanos < busyNanos + pace.refreshRestNanos(busyNanos)) {
            return CompletableFuture.completedFuture(null);
        }
        Set<Key> keys = new LinkedHashSet<>();
        findings.values().forEach(ranked -> keys.addAll(ranked.keySet()));
        written.values().forEach(recent -> keys.addAll(recent.drain()));
        CompletableFuture<Void> done = new CompletableFuture<>();
        awaited = done;
        environment.loop().timers().after(MAX_WAIT, () -> done.complete(null));
        inBatches(List.copyOf(keys), this::read, () -> {
            findings.values().removeIf(Map::isEmpty);
            refreshedNanos = startNanos;
            busyNanos = now() - startNanos;
            awaited = null;
            done.complete(null);
        });
        return done;
    }

    /** Returns the findings. Call it after a {@link #refresh}. */
    QueueReport report(List<Integer> scannedPartitions) {
        List<Finding> all = findings.values().stream()
                .flatMap(ranked -> ranked.values().stream())
                .toList();
        return new QueueReport(
                all.stream().flatMap(finding -> finding.queues().stream()).toList(),
                all.stream().map(Finding::lock).filter(Objects::nonNull).toList(),
                Set.copyOf(scannedPartitions),
                Duration.ofNanos(now() - Objects.requireNonNull(refreshedNanos)).toMillis());
    }

    private void read(Key key, Runnable callback) {
        if (!isAssigned(key)) {
            update(key, null, callback);
            return;
        }
        Storage storage = environment.storage();
        // This read must not protect the key from eviction.
        AccessCounters.AccessCount uses = storage.uses().of(key);
        storage.read(key, outcome -> {
            storage.uses().set(uses);
            if (outcome instanceof Storage.ReadOutcome.Found found) {
                update(key, found.cell(), callback);
            } else {
                callback.run();
            }
        });
    }

    private void update(Key key, @Nullable Cell cell, Runnable callback) {
        Cell.Live value = Cell.visible(cell, environment.clock().wallMillis());
        WatchedKind kind = value == null ? null : WatchedKind.of(key, value);
        if (value == null || kind == null) {
            remove(key);
            callback.run();
            return;
        }
        Finding previous = find(key);
        new FindingReader(environment, key, value, found -> {
                    remove(key);
                    found.ifPresent(finding -> add(key, kind, finding));
                    callback.run();
                })
                .read(kind, previous == null ? null : previous.ends());
    }

    private void add(Key key, WatchedKind kind, Finding finding) {
        Map<Key, Finding> ranked =
                findings.computeIfAbsent(new Ranking(key.cache(), kind), ignored -> new LinkedHashMap<>());
        ranked.put(key, finding);
        if (ranked.size() > kind.capacity()) {
            // Evict the least urgent finding, but never the one with the oldest message, as in
            // QueueStatus.inOrderToKeep.
            Finding oldest = Collections.min(ranked.values(), Finding.OLDEST_FIRST);
            ranked.entrySet().stream()
                    .filter(entry -> !entry.getValue().equals(oldest))
                    .max(Map.Entry.comparingByValue(Finding.MOST_URGENT_FIRST))
                    .ifPresent(leastUrgent -> ranked.remove(leastUrgent.getKey()));
        }
    }

    private @Nullable Finding find(Key key) {
        Map<Key, Finding> ranked = rankingWith(key);
        return ranked == null ? null : ranked.get(key);
    }

    private void remove(Key key) {
        Map<Key, Finding> ranked = rankingWith(key);
        if (ranked != null) {
            ranked.remove(key);
        }
    }

    private @Nullable Map<Key, Finding> rankingWith(Key key) {
        for (WatchedKind kind : written.keySet()) {
            Map<Key, Finding> ranked = findings.get(new Ranking(key.cache(), kind));
            if (ranked != null && ranked.containsKey(key)) {
                return ranked;
            }
        }
        return null;
    }

    /** Runs an asynchronous action for each item, and lets the event loop serve requests after each batch. */
    private <T> void inBatches(List<T> items, BiConsumer<T, Runnable> action, Runnable callback) {
        int size = Math.min(BATCH_SIZE, items.size());
        Runnable countDown = Countdown.of(size + 1, () -> {
            if (size == items.size()) {
                callback.run();
            } else {
                List<T> rest = items.subList(size, items.size());
                environment.loop().timers().after(Duration.ZERO, () -> inBatches(rest, action, callback));
            }
        });
        items.subList(0, size).forEach(item -> action.accept(item, countDown));
        countDown.run();
    }

    private long now() {
        return environment.clock().monotonicNanos();
    }
}
