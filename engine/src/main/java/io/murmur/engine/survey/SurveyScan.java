package io.murmur.engine.survey;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Storage;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Reads some partitions once, in small steps with pauses. Counts their entries, and passes queues and locks to the
 * {@link QueueMonitor}. It seeks past the pages of collections, because their roots record their size, and bypasses the
 * row cache. Confined to the shard's thread.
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
    private final SteppedScan steps;
    private final long changesAtStart;
    private final long startNanos;
    private final SpaceTally tally = new SpaceTally();
    private final CompletableFuture<Void> awaited = new CompletableFuture<>();

    /** The caches that this node stores in the current partition. */
    private final Set<String> storedCaches = new HashSet<>();

    private final List<String> missedCaches = new ArrayList<>();

    /** The queues and locks that the current step has found. */
    private final List<Storage.KeyedCell> watched = new ArrayList<>();

    private SurveyPace pace;
    private long stepStartNanos;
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
        SteppedScan.Cells cells = environment.storage()::scan;
        this.steps = new SteppedScan(
                cells.retrying(Storage.StorageFault.OVERLOADED::equals, read -> startStep(OVERLOAD_PAUSE, read)),
                next -> endStep(() -> pause(next)),
                MAX_STEP_ENTRIES,
                STEP_BYTES);
    }

    void start() {
        environment.loop().timers().after(MAX_WAIT, () -> awaited.complete(null));
        stepStartNanos = now();
        scanPartition(0);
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

    private void scanPartition(int index) {
        int partition = partitions.get(index);
        selectCaches(partition);
        Ring ring = assignment.ring();
        steps.runForUserCaches(
                ring.firstSlot(partition),
                ring.lastSlot(partition),
                this::visit,
                result -> endStep(() -> endPartition(index, result)));
    }

    private void selectCaches(int partition) {
        storedCaches.clear();
        missedCaches.clear();
        for (CacheSettings cache : environment.caches().all()) {
            (assignment.covers(cache, partition) ? storedCaches : missedCaches).add(cache.name());
        }
    }

    private boolean visit(Storage.KeyedCell entry) {
        long nowMillis = environment.clock().wallMillis();
        Key key = entry.key();
        Cell.Live value = Cell.visible(entry.cell(), nowMillis);
        if (value != null && key.isEntry() && storedCaches.contains(key.cache())) {
            tally.add(key, value, nowMillis);
            nextExpiryMillis = Math.min(nextExpiryMillis, value.expiresAtMillis());
        }
        if (value != null && WatchedKind.of(key, value) != null) {
            watched.add(new Storage.KeyedCell(key, value));
        }
        return true;
    }

    private void endStep(Runnable callback) {
        List<Storage.KeyedCell> found = List.copyOf(watched);
        watched.clear();
        monitor.addScanned(found, () -> {
            busyNanos += now() - stepStartNanos;
            callback.run();
        });
    }

    private void endPartition(int index, SteppedScan.Result result) {
        // After a failure, the result shows that the partition is missing, and the next scan tries again.
        if (result instanceof SteppedScan.Result.Completed) {
            tally.endPartition(missedCaches);
        }
        if (index + 1 == partitions.size()) {
            stop();
        } else {
            pause(() -> scanPartition(index + 1));
        }
    }

    private void pause(Runnable nextStep) {
        startStep(pace.pause(now() - stepStartNanos, busyNanos), nextStep);
    }

    private void startStep(Duration delay, Runnable step) {
        environment.loop().timers().after(delay, () -> {
            if (isRunning) {
                stepStartNanos = now();
                step.run();
            }
        });
    }

    private long now() {
        return environment.clock().monotonicNanos();
    }
}
