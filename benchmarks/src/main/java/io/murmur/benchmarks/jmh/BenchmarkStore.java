package io.murmur.benchmarks.jmh;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.spi.Timers;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.StoreSettings;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.transport.SystemClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/** A single-shard store in a temporary directory, with helpers that run bursts of concurrent reads and writes. */
final class BenchmarkStore {

    private static final int VALUE_BYTES = 100;

    /** The step between consecutive keys. It is coprime to the key counts, so a pass visits every key once. */
    private static final long STRIDE = 618_033_989;

    private final Path folder;
    private final Clock clock = new SystemClock();
    private final ScheduledExecutorService shard = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService log = Executors.newSingleThreadExecutor();
    private final ExecutorService background = Executors.newFixedThreadPool(2);
    private final FileDisk disk;
    private final ReplicaStore store;
    private final Key[] keys;
    private final byte[] value = new byte[VALUE_BYTES];
    private long timestamp = clock.wallMillis() << 16;

    BenchmarkStore(int keyCount, long memtableBytes, long rowCacheBytes) throws IOException {
        folder = Files.createTempDirectory("murmur-benchmark");
        disk = FileDisk.open(folder);
        StoreSettings defaults = StoreSettings.of(1, slot -> 0);
        StoreSettings settings = new StoreSettings(
                1,
                slot -> 0,
                memtableBytes,
                rowCacheBytes,
                defaults.logSegmentBytes(),
                defaults.maxLogSegments(),
                defaults.syncInterval(),
                defaults.maxPendingBytes(),
                0,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
        Timers timers = (delay, task) -> {
            ScheduledFuture<?> timer = shard.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> timer.cancel(false);
        };
        StoreThreads threads = new StoreThreads(log, background, background, List.of(shard), timers);
        store = ReplicaStore.open(settings, disk, clock, threads, (reason, cause) -> {
            throw new IllegalStateException(reason, cause);
        });
        keys = new Key[keyCount];
        for (int i = 0; i < keyCount; i++) {
            keys[i] = Key.of("default", String.format(Locale.ROOT, "%024d", i));
        }
        new Random(1).nextBytes(value);
    }

    ReplicaStore store() {
        return store;
    }

    /** Writes {@code count} keys from {@code first}, wrapping around, and waits for all acknowledgements. */
    void write(int first, int count, int inFlight, Durability durability) {
        new Burst(count, inFlight) {
            @Override
            void call(int index, IntConsumer callback) {
                Cell cell =
                        new Cell.Live(new Version(++timestamp, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(value));
                shardStore().write(key(first + index), cell, durability, outcome -> {
                    if (outcome instanceof WriteOutcome.Refused refused) {
                        fail(refused.toString());
                    }
                    callback.accept(index);
                });
            }
        }.run();
    }

    /** Reads {@code count} keys from {@code first}, wrapping around, and waits for all results. */
    void read(int first, int count, int inFlight) {
        new Burst(count, inFlight) {
            @Override
            void call(int index, IntConsumer callback) {
                shardStore().read(key(first + index), outcome -> {
                    if (!(outcome instanceof ReadOutcome.Found found) || found.cell() == null) {
                        fail(outcome.toString());
                    }
                    callback.accept(index);
                });
            }
        }.run();
    }

    private Storage shardStore() {
        return store.shard(0);
    }

    /** Scatters consecutive numbers over the keys, so that SSTable access is not sequential. */
    private Key key(int number) {
        return keys[(int) (Integer.toUnsignedLong(number) * STRIDE % keys.length)];
    }

    /** Runs operations on the shard's thread, with a fixed number in flight. */
    private abstract class Burst {
        private final int count;
        private final int inFlight;
        private final CompletableFuture<Integer> ended = new CompletableFuture<>();
        private int next;
        private int done;
        private boolean calling;

        Burst(int count, int inFlight) {
            this.count = count;
            this.inFlight = inFlight;
        }

        abstract void call(int index, IntConsumer callback);

        void run() {
            shard.execute(this::callMore);
            ended.join();
        }

        void fail(String reason) {
            ended.completeExceptionally(new IllegalStateException(reason));
        }

        private void callMore() {
            if (calling) {
                return;
            }
            calling = true;
            while (next < count && next - done < inFlight) {
                call(next++, ignored -> {
                    done++;
                    callMore();
                });
            }
            calling = false;
            if (done == count) {
                ended.complete(done);
            }
        }
    }

    /** Closes the store and deletes its directory. */
    void close() throws Exception {
        store.close();
        shard.shutdown();
        background.shutdown();
        log.shutdown();
        if (!background.awaitTermination(1, TimeUnit.MINUTES) || !log.awaitTermination(1, TimeUnit.MINUTES)) {
            throw new IOException("the store's threads did not stop within a minute");
        }
        disk.close();
        MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
}
