package io.murmur.engine.survey;

import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads some partitions once, in small steps with pauses. Counts their entries, and passes queues and locks to the
 * {@link QueueMonitor}. It seeks past the pages of collections, whose roots have their size, and bypasses the row cache.
 * Confined to the shard's thread.
 */
final class SurveyScan {

    /** How long requests wait for a new scan. Afterwards they get the previous result, or a partial one. */
    private static final Duration MAX_WAIT = Duration.ofMillis(400);

    private static final Duration OVERLOAD_PAUSE = Duration.ofSeconds(1);

    private static final int MAX_STEP_ENTRIES = 512;
    private static final int STEP_BYTES = 512 << 10;

    private final SurveyEnvironment environment;
    private final SurveyAssignment assignment;
    private final List<Integer> partitions;
    private final QueueMonitor monitor;
    private final long changesAtStart;
    private final long startNanos;
    private final SpaceTally tally = new SpaceTally();
    private final CompletableFuture<Void> awaited = new CompletableFuture<>();

    /** The caches that this node stores in the current partition. */
    private final Set<String> storedCaches = new HashSet<>();

    private final List<String> missedCaches = new ArrayList<>();

    private SurveyPace pace;
    private int stepEntries = 8;
    private long nextExpiryMillis = Cell.NEVER;
    private long busyNanos;
    private long endNanos;
    private boolean isRunning = true;

    SurveyScan(
            SurveyEnvironment environment,
            SurveyAssignment assignment,
            List<Integer> partitions,
            QueueMonitor monitor,
            SurveyPace pace) {
        this.environment = environment;
        this.assignment = assignment;
        this.partitions = partitions;
        this.monitor = monitor;
        this.pace = pace;
        this.changesAtStart = monitor.changeCount();
        this.startNanos = now();
    }

    void start() {
        environment.loop().timers().after(MAX_WAIT, () -> awaited.complete(null));
        step(0, null);
    }

    /** Ends the scan before its next step. */
    void stop() {
        isRunning = false;
        endNanos = now();
        awaited.complete(null);
    }

    /** Returns a future that completes when the scan ends, or has run for {@link #MAX_WAIT}. */
    CompletableFuture<Void> await(SurveyPace requested) {
        pace = requested == SurveyPace.INTERACTIVE ? requested : pace;
        return awaited;
    }

    boolean isRunning() {
        return isRunning;
    }

    /** Returns whether the result may be outdated, and enough time has passed to scan again. */
    boolean isRepeatDue(Ring ring, SurveyPace requested) {
        return !isRunning
                && (!isCurrent() || ring.epoch() != assignment.ring().epoch())
                && now() - endNanos >= requested.restNanos(busyNanos);
    }

    private boolean isCurrent() {
        return tally.scannedPartitions() == partitions.size()
                && monitor.changeCount() == changesAtStart
                && environment.clock().wallMillis() < nextExpiryMillis;
    }

    /** Returns the result so far. */
    SpaceReport.Part result(List<NodeId> skippedOwners) {
        return new SpaceReport.Part(
                skippedOwners.stream().map(NodeId::toString).toList(),
                partitions,
                isCurrent() ? 0 : Duration.ofNanos(now() - startNanos).toMillis(),
                tally.summary());
    }

    /** Returns the partitions if all of them have been read, and otherwise none. */
    List<Integer> completedPartitions() {
        return tally.scannedPartitions() == partitions.size() ? partitions : List.of();
    }

    private void step(int index, @Nullable Key after) {
        if (!isRunning) {
            return;
        }
        int partition = partitions.get(index);
        if (after == null) {
            selectCaches(partition);
        }
        long stepStartNanos = now();
        Ring ring = assignment.ring();
        environment.storage().scan(ring.firstSlot(partition), ring.lastSlot(partition), after, stepEntries, outcome -> {
            if (outcome instanceof Storage.ScanOutcome.CellPage page) {
                onPage(index, page, stepStartNanos);
            } else if (outcome instanceof Storage.ScanOutcome.Refused refused
                    && refused.fault() == Storage.StorageFault.OVERLOADED) {
                environment.loop().timers().after(OVERLOAD_PAUSE, () -> step(index, after));
            } else {
                // The result shows that the partition is missing, and the next scan tries again.
                continueAt(index + 1, null, stepStartNanos);
            }
        });
    }

    private void selectCaches(int partition) {
        storedCaches.clear();
        missedCaches.clear();
        for (CacheSettings cache : environment.caches().all()) {
            (assignment.covers(cache, partition) ? storedCaches : missedCaches).add(cache.name());
        }
    }

    private void onPage(int index, Storage.ScanOutcome.CellPage page, long stepStartNanos) {
        long nowMillis = environment.clock().wallMillis();
        List<Storage.KeyedCell> watched = new ArrayList<>();
        int largestBytes = 1;
        for (Storage.KeyedCell entry : page.entries()) {
            Key key = entry.key();
            largestBytes = Math.max(largestBytes, entry.cell().weightBytes());
            Cell.Live value = TransactionLock.visibleBefore(entry.cell(), nowMillis);
            if (value != null && key.isEntry() && storedCaches.contains(key.cache())) {
                tally.add(key, value, nowMillis);
                nextExpiryMillis = Math.min(nextExpiryMillis, value.expiresAtMillis());
            }
            if (value != null && WatchedKind.of(key, value) != null) {
                watched.add(new Storage.KeyedCell(key, value));
            }
        }
        stepEntries = Math.clamp(STEP_BYTES / largestBytes, 1, Math.min(4 * stepEntries, MAX_STEP_ENTRIES));
        Key last = page.more() && !page.entries().isEmpty()
                ? RangeTombstone.skipSystemCache(page.entries().getLast().key())
                : null;
        monitor.addScanned(watched, () -> {
            if (last == null) {
                tally.endPartition(missedCaches);
            }
            continueAt(last == null ? index + 1 : index, last, stepStartNanos);
        });
    }

    private void continueAt(int index, @Nullable Key after, long stepStartNanos) {
        long stepNanos = now() - stepStartNanos;
        busyNanos += stepNanos;
        if (index == partitions.size()) {
            stop();
        } else {
            environment.loop().timers().after(pace.pause(stepNanos, busyNanos), () -> step(index, after));
        }
    }

    private long now() {
        return environment.clock().monotonicNanos();
    }
}
