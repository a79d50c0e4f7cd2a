package io.murmur.engine.survey;

import io.murmur.datatypes.page.PageStore;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.spi.Liveness;
import io.murmur.spi.Loop;
import io.murmur.spi.Storage;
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
