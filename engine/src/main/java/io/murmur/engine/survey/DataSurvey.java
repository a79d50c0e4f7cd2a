package io.murmur.engine.survey;

import io.murmur.model.FutureLists;
import io.murmur.model.ring.Ring;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the size of the data, and the queues and locks in it, for the partitions of which this node is the first live
 * owner. The futures complete on an event loop within about a second, with older or partial results if reading takes
 * longer. Thread-safe.
 */
public final class DataSurvey {

    private final List<ShardSurvey> shards;

    /** Supplies the current ring, or null if there is none yet. */
    private final Supplier<@Nullable Ring> rings;

    public DataSurvey(List<ShardSurvey> shards, Supplier<@Nullable Ring> rings) {
        this.shards = shards;
        this.rings = rings;
    }

    /** Returns the size of each cache, and the largest keys and prefixes. */
    public CompletableFuture<SpaceReport> space(SurveyPace pace) {
        return askShards((shard, ring) -> shard.space(ring, pace))
                .thenApply(parts -> SpaceReport.ofShards(parts.stream().flatMap(List::stream)));
    }

    /** Returns, for each shard, the queues that are furthest behind and the most contended locks. */
    public CompletableFuture<List<QueueReport>> queues(SurveyPace pace) {
        return askShards((shard, ring) -> shard.queues(ring, pace));
    }

    private <T> CompletableFuture<List<T>> askShards(BiFunction<ShardSurvey, Ring, CompletableFuture<T>> question) {
        Ring ring = rings.get();
        if (ring == null) {
            return CompletableFuture.completedFuture(List.of());
        }
        return FutureLists.allAsList(shards.stream()
                .map(shard -> CompletableFuture.completedFuture(ring)
                        .thenComposeAsync(current -> question.apply(shard, current), shard.loop()))
                .toList());
    }
}
