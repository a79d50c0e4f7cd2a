package io.murmur.node.http.endpoints;

import com.google.common.collect.Maps;
import io.murmur.engine.survey.DataSurvey;
import io.murmur.engine.survey.LockStatus;
import io.murmur.engine.survey.QueueReport;
import io.murmur.engine.survey.QueueStatus;
import io.murmur.engine.survey.QueueStatus.Kind;
import io.murmur.engine.survey.SpaceReport;
import io.murmur.engine.survey.SpaceSummary.CacheSpace;
import io.murmur.engine.survey.SurveyPace;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metrics of the data that this node reports. Their only labels are the cache and the kind of queue, so they reveal
 * no name of a key, group or lock, and their number does not grow with the data.
 */
record SurveyMetrics(SpaceReport space, List<QueueReport> shards) {

    private static final Logger LOG = LoggerFactory.getLogger(SurveyMetrics.class);

    /** Returns nothing if the survey fails, so that the scrape still has all other metrics. */
    static CompletableFuture<Optional<SurveyMetrics>> collect(DataSurvey survey) {
        return survey.space(SurveyPace.BACKGROUND)
                .thenCombine(
                        survey.queues(SurveyPace.BACKGROUND),
                        (space, shards) -> Optional.of(new SurveyMetrics(space, shards)))
                .exceptionally(failure -> {
                    LOG.warn("cannot survey the data; the metrics of sizes, queues and locks are omitted", failure);
                    return Optional.empty();
                });
    }

    void write(Scrape scrape, Collection<String> caches) {
        // The sum of a running scan would look like growing data.
        space.sumOfCompleteParts()
                .ifPresent(sum -> writeSpace(scrape, Maps.toMap(caches, sum.summary()::of), sum.ageMillis()));
        scrape.gauge(
                "murmur_queue_length",
                "Length of the longest list, or stream with a group, that this node reports.",
                maxima(caches, QueueStatus::length, 1, Kind.STREAM, Kind.LIST));
        scrape.gauge(
                "murmur_queue_lag",
                "Most undelivered messages of a stream group that this node reports.",
                maxima(caches, QueueStatus::lag, 1, Kind.STREAM));
        scrape.gauge(
                "murmur_queue_pending",
                "Most unacknowledged messages of a stream group that this node reports.",
                maxima(caches, QueueStatus::pending, 1, Kind.STREAM));
        scrape.gauge(
                "murmur_queue_oldest_age_seconds",
                "Age of the oldest unprocessed message in the queues that this node reports; a lower bound for lists.",
                maxima(caches, QueueStatus::oldestAgeMillis, 1e3, Kind.values()));
        scrape.gauge(
                "murmur_lock_waiters",
                "Most clients that wait for one lock or semaphore that this node reports.",
                maxOfLocks(LockStatus::waiters));
        scrape.gauge(
                "murmur_lock_held_seconds",
                "Longest time for which a lock or permit that this node reports has been held.",
                maxOfLocks(LockStatus::heldMillis) / 1e3);
    }

    private static void writeSpace(Scrape scrape, Map<String, CacheSpace> caches, long ageMillis) {
        Scrape.Labelled<CacheSpace> byCache = scrape.by("cache", caches);
        byCache.gauge(
                "murmur_data_keys",
                "Keys that this node reports. The sum over all nodes counts each key once.",
                CacheSpace::keys);
        byCache.gauge(
                "murmur_data_bytes",
                "Size of the keys that this node reports. The sum over all nodes counts each key once.",
                CacheSpace::bytes);
        byCache.gauge(
                "murmur_data_largest_key_bytes",
                "Size of the largest key that this node reports.",
                CacheSpace::largestKeyBytes);
        scrape.gauge(
                "murmur_data_age_seconds",
                "Age of the scan behind the other murmur_data metrics, or 0 if nothing has changed since.",
                ageMillis / 1e3);
    }

    /** Returns the greatest value for each cache and kind, which is 0 if there is no such queue. */
    private Map<Labels, Double> maxima(
            Collection<String> caches, Function<QueueStatus, @Nullable Long> measure, double divisor, Kind... kinds) {
        Map<Labels, Double> maxima = new HashMap<>();
        caches.forEach(cache -> Arrays.stream(kinds).forEach(kind -> maxima.put(labels(cache, kind), 0.0)));
        shards.stream().flatMap(shard -> shard.queues().stream()).forEach(queue -> {
            Long value = measure.apply(queue);
            if (value != null) {
                maxima.computeIfPresent(
                        labels(queue.cache(), queue.kind()), (same, max) -> Math.max(max, value / divisor));
            }
        });
        return maxima;
    }

    private static Labels labels(String cache, Kind kind) {
        return Labels.of("cache", cache, "kind", kind.label());
    }

    private long maxOfLocks(Function<LockStatus, @Nullable Number> measure) {
        return shards.stream()
                .flatMap(shard -> shard.locks().stream())
                .map(measure)
                .filter(Objects::nonNull)
                .mapToLong(Number::longValue)
                .max()
                .orElse(0);
    }
}
