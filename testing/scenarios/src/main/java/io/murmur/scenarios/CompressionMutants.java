package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.cluster.RingSource;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.ClientRequest;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Mutants of the compression of values. */
final class CompressionMutants {

    /** A replica stores compressed bytes as if they were the original ones. */
    static final Mutant LOSE_COMPRESSED_FLAG =
            new Mutant(Scenario.TAGS, onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    Cell altered = cell instanceof Cell.Live live
                            ? live.withValue(live.value().withBytes(live.value().storedBytes()))
                            : cell;
                    super.write(key, altered, durability, callback);
                }
            }));

    /** A coordinator compresses values while other nodes may run a release that cannot read them. */
    static final Mutant COMPRESS_BEFORE_FINALIZATION =
            new Mutant("CompressionRulesTest#compressesNothingBeforeFinalization", new Mutation() {
                @Override
                RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
                    return new AlteredRings(
                            rings,
                            ring -> Internals.SHOULD_COMPRESS.isAtDepth(2)
                                    ? ring.withVersion(ClusterVersion.V6)
                                    : ring);
                }
            });

    private CompressionMutants() {}
}
