package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import java.util.function.Consumer;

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

    private CompressionMutants() {}
}
