package io.murmur.datatypes.collection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.ExpiringValue;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One key with tiny pages and a manual clock. Each operation starts without pages in memory. */
final class StoredKey<C extends StoredCollection> {

    private final StoredCollection.Decoder<C> decoder;
    private final MemoryPages stored = newPages();
    private Cell.@Nullable Live cell;
    private long nowMillis = 1000;
    private long ids;
    private int fetches;

    StoredKey(StoredCollection.Decoder<C> decoder) {
        this.decoder = decoder;
    }

    static BinaryString word(String text) {
        return new BinaryString(text.getBytes(UTF_8));
    }

    private MemoryPages newPages() {
        return new MemoryPages(TreeShape.TINY, () -> new CollectionId(0, 0, ++ids));
    }

    long nowMillis() {
        return nowMillis;
    }

    void advanceClock(long millis) {
        nowMillis += millis;
    }

    int fetches() {
        return fetches;
    }

    Cell.@Nullable Live cell() {
        return Cell.visible(cell, nowMillis);
    }

    void run(Consumer<C> operation) {
        apply(collection -> {
            operation.accept(collection);
            return true;
        });
    }

    <R> R apply(Function<C, R> operation) {
        MemoryPages fetched = newPages();
        while (true) {
            try {
                C collection = decoder.of(cell(), nowMillis, fetched);
                R result = operation.apply(collection);
                if (collection.isChanged()) {
                    cell = collection.exists() ? store(ExpiringValue.of(collection.encode(), Cell.NEVER)) : null;
                }
                return result;
            } catch (MissingPages missing) {
                fetches++;
                missing.names()
                        .forEach(name -> fetched.pages()
                                .put(name, Objects.requireNonNull(stored.pages().get(name))));
            }
        }
    }

    private Cell.Live store(ExpiringValue value) {
        TypedValue flushed = value.value().isPaged() ? stored.store(value.value()) : value.value();
        return new Cell.Live(new Version(1, new NodeId(0, 1)), value.expiresAtMillis(), flushed);
    }
}
