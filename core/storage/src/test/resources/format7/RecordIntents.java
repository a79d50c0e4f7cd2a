package io.murmur.storage;

import io.murmur.peer.legacy.TransactionIntent;
import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Records intents.zip for Format7IntentsTest: a store whose intents are only in an SSTable. Compile and run it with the
 * libraries of 0.4.0 and the test classes of its storage module, and archive the directory {@code store}.
 */
public class RecordIntents {

    public static void main(String[] args) throws Exception {
        Cell.Live previous = (Cell.Live) live(10, 20);
        Cell.Live next = (Cell.Live) live(20, 30);
        try (FileBench bench = new FileBench(Files.createDirectory(Path.of("store")), TestSettings.small(1))) {
            write(bench, 1, intent(previous, next));
            write(bench, 2, intent(null, next));
            write(bench, 3, intent(previous, null));
            write(bench, 4, intent(previous, next));
            bench.store().snapshot(Files.createDirectory(Path.of("flushed"))).join();
            // The next write starts a segment, and the next flush deletes the previous one.
            bench.restart();
            write(bench, 4, live(21, 5));
            bench.store().snapshot(Files.createDirectory(Path.of("flushed-again"))).join();
        }
    }

    private static Cell intent(Cell.Live previous, Cell.Live next) {
        TransactionIntent intent = new TransactionIntent(live(15, 0).version(), key(0), previous, next, 0, null);
        return new Cell.Live(live(20, 0).version(), Cell.NEVER, intent.value());
    }

    private static void write(FileBench bench, int key, Cell cell) {
        bench.<io.murmur.spi.Storage.WriteOutcome>execute(
                (storage, callback) -> storage.write(key(key), cell, Durability.FSYNC, callback));
    }
}
