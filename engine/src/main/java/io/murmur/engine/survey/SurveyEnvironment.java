package io.murmur.engine.survey;

import io.murmur.cluster.Liveness;
import io.murmur.cluster.Loop;
import io.murmur.cluster.Storage;
import io.murmur.datatypes.page.PageStore;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import java.util.function.IntPredicate;

/**
 * The parts of a shard that a {@link ShardSurvey} uses.
 *
 * @param isOwnPartition tests whether a partition belongs to this shard
 */
public record SurveyEnvironment(
        NodeId self,
        Loop loop,
        Clock clock,
        Storage storage,
        PageStore pages,
        Caches caches,
        Liveness liveness,
        IntPredicate isOwnPartition) {}
