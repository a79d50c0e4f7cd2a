package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that compactions fit in a heap of which the Bloom filters take a large part, as with 100 million keys in 1 GiB. */
class SmallHeapTest {

    private static final int KEYS = 10_000_000;
    private static final int BATCH = 1_000;

    @Test
    @Tag("soak")
    void compactionsNeedNoCopiesOfAllBloomFilters(@TempDir Path folder) throws IOException, InterruptedException {
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx56m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Writer.class.getName(),
                        folder.resolve("data").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int status = process.waitFor();
            assertThat(status).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Writes all keys, and then reads so many that compactions merge the SSTables. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            RealThreads threads = new RealThreads(1);
            Executor shard = threads.shard(0);
            Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> exit(failure.toString()));
            FileDisk disk = FileDisk.open(Path.of(arguments[0]));
            ReplicaStore store = ReplicaStore.open(
                    new StoreSettings(
                            1,
                            slot -> 0,
                            2 << 20,
                            1 << 20,
                            1 << 20,
                            64,
                            Duration.ofMillis(100),
                            1 << 20,
                            0,
                            StoreSettings.DEFAULT_PURGE_INTERVAL),
                    disk,
                    threads,
                    threads.threads(),
                    (reason, cause) -> exit(reason));
            Storage storage = store.shard(0);
            for (int first = 0; first < KEYS; ) {
                int from = first;
                CompletableFuture<Boolean> isStored = new CompletableFuture<>();
                shard.execute(() -> write(storage, from, isStored));
                first += isStored.join() ? BATCH : 0;
            }
            long compactions;
            do {
                compactions = store.counters().get(StoreCounter.COMPACTIONS);
                for (int first = 0; first < KEYS / 10; first += BATCH) {
                    int from = first;
                    CountDownLatch found = new CountDownLatch(BATCH);
                    shard.execute(() -> read(storage, from, found));
                    found.await();
                }
            } while (store.counters().get(StoreCounter.COMPACTIONS) > compactions
                    || disk.list("tables").stream().anyMatch(name -> name.endsWith(".tmp")));
            System.exit(0);
        }

        private static void write(Storage storage, int first, CompletableFuture<Boolean> isStored) {
            AtomicInteger pending = new AtomicInteger(BATCH);
            for (int number = first; number < first + BATCH; number++) {
                Cell cell = new Cell.Live(
                        new Version(number + 1L, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(new byte[0]));
                storage.write(Key.of("c", Integer.toString(number)), cell, Durability.INTERVAL, outcome -> {
                    if (outcome instanceof Storage.WriteOutcome.Refused || pending.decrementAndGet() == 0) {
                        isStored.complete(outcome instanceof Storage.WriteOutcome.Stored);
                    }
                });
            }
        }

        private static void read(Storage storage, int first, CountDownLatch found) {
            for (int number = first; number < first + BATCH; number++) {
                storage.read(Key.of("c", Integer.toString(10 * number)), outcome -> {
                    if (!(outcome instanceof Storage.ReadOutcome.Found result) || result.cell() == null) {
                        exit("a key is missing: " + outcome);
                    }
                    found.countDown();
                });
            }
        }

        private static void exit(String reason) {
            System.err.println(reason);
            System.exit(1);
        }
    }
}
