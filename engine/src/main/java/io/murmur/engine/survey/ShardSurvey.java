package io.murmur.engine.survey;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Loop;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the latest scans of the partitions that one shard reports, and starts a new scan when a request finds one
 * outdated. Confined to the shard's thread.
 */
public final class ShardSurvey {

    private final SurveyEnvironment environment;
    private final QueueMonitor monitor;
    private final Map<List<NodeId>, Scans> bySkippedOwners = new LinkedHashMap<>();

    /** The last two scans of the same partitions. */
    private record Scans(
            List<Integer> partitions,
            SurveyScan latest,
            @Nullable SurveyScan previous) {

        SurveyScan mostComplete() {
            return latest.isRunning() && previous != null ? previous : latest;
        }
    }

    /** Creates an idle survey. Its {@link #observer} must be registered with the shard's storage. */
    public ShardSurvey(SurveyEnvironment environment) {
        this.environment = environment;
        this.monitor = new QueueMonitor(environment);
    }

    /** Returns the observer that notes which queues and locks are written. */
    public CellObserver observer() {
        return monitor;
    }

    /** Returns the shard's event loop. Thread-safe. */
    Loop loop() {
        return environment.loop();
    }

    CompletableFuture<List<SpaceReport.Part>> space(Ring ring, SurveyPace pace) {
        return updateScans(ring, pace)
                .thenApply(done -> bySkippedOwners.entrySet().stream()
                        .map(entry -> entry.getValue().mostComplete().result(entry.getKey()))
                        .toList());
    }

    CompletableFuture<QueueReport> queues(Ring ring, SurveyPace pace) {
        return updateScans(ring, pace)
                .thenCompose(done -> monitor.refresh(pace))
                .thenApply(done -> monitor.report(bySkippedOwners.values().stream()
                        .flatMap(scans -> scans.mostComplete().completedPartitions().stream())
                        .toList()));
    }

    private CompletableFuture<Void> updateScans(Ring ring, SurveyPace pace) {
        SurveyAssignment assignment =
                new SurveyAssignment(ring, environment.self(), environment.liveness(), environment.isOwnPartition());
        monitor.setAssignment(assignment);
        Map<List<NodeId>, Scans> before = new HashMap<>(bySkippedOwners);
        bySkippedOwners.clear();
        assignment.bySkippedOwners().forEach((skipped, partitions) -> {
            Scans scans = before.get(skipped);
            scans = scans != null && scans.partitions.equals(partitions) ? before.remove(skipped) : null;
            if (scans == null || scans.latest.isRepeatDue(ring, pace)) {
                SurveyScan scan = new SurveyScan(environment, assignment, partitions, monitor, pace);
                scans = new Scans(partitions, scan, scans == null ? null : scans.latest);
                scan.start();
            }
            bySkippedOwners.put(skipped, scans);
        });
        before.values().forEach(obsolete -> obsolete.latest.stop());
        return CompletableFuture.allOf(bySkippedOwners.values().stream()
                .map(scans -> scans.latest.await(pace))
                .toArray(CompletableFuture<?>[]::new));
    }
}
