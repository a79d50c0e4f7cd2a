package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onRequester;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.Version;
import io.murmur.spi.Publisher;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Mutants of the order of messages (docs/design/changes.md#order-of-messages). */
final class MessageOrderMutants {
    private static final String TEST = "CommitOrderTest#mutantBreaksTheOrder";

    /** A transaction's messages wait for those of only one of its keys. */
    static final Mutant AWAIT_ONE_PREDECESSOR = new Mutant(
            TEST,
            onRequester(requester -> requester.withPublishers(key -> {
                Publisher publisher = requester.publisher(key);
                return publisher == null ? null : (first, all) -> publisher.reserve(first, all.limit(1));
            })));

    /** A deleted key forgets its last messages. */
    static final Mutant DROP_STAMP_OF_TOMBSTONE = new Mutant(TEST, onStorage(storage -> new AlteredStorage(storage) {
        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            storage.write(
                    key,
                    cell instanceof Cell.Live ? cell : cell.withMessageStamp(MessageStamps.NONE),
                    durability,
                    callback);
        }
    }));

    /** A blind write does not read a cell that has a stamp. */
    static final Mutant OVERWRITE_STAMP_BLINDLY = new Mutant(TEST, onStorage(storage -> new AlteredStorage(storage) {
        @Override
        public @Nullable Version highestVersion(Key key) {
            CellView cell = storage.peek(key);
            return cell == null ? storage.highestVersion(key) : cell.version();
        }
    }));

    private MessageOrderMutants() {}
}
