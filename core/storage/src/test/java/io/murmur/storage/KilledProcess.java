package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.file.FileDisk;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The child process of {@link KillTest}. Reports its recovered cells, then writes as fast as possible and reports each
 * acknowledgement. Reports go to standard output as {@code kind 1 | key 4 | timestamp 8}.
 */
final class KilledProcess {

    static final int KEYS = 400;
    static final int STORED = 1;
    static final int READY = 2;
    static final int ACKNOWLEDGED = 3;

    static final int SHARDS = 2;
    private static final int IN_FLIGHT_PER_SHARD = 32;
    private static final NodeId NODE = new NodeId(1, 2);

    private final RealThreads threads = new RealThreads(SHARDS);
    private final DataOutputStream out =
            new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 12));
    private final ReplicaStore store;
    private final long firstTimestamp;

    private KilledProcess(Path folder, long firstTimestamp) throws IOException {
        this.firstTimestamp = firstTimestamp;
        StoreSettings settings = new StoreSettings(
                SHARDS,
                slot -> slot % SHARDS,
                256 << 10,
                16 << 10,
                64 << 10,
                4,
                Duration.ofMillis(20),
                1 << 20,
                0.0,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
        this.store = ReplicaStore.open(
                settings, FileDisk.open(folder), threads, threads.threads(), (reason, cause) -> fail(reason));
        store.recycleLogSegments(new Random(firstTimestamp));
    }

    private static void fail(String message) {
        System.err.println(message);
        Runtime.getRuntime().halt(3);
    }

    /** @param arguments the data directory and the first timestamp */
    public static void main(String[] arguments) throws Exception {
        KilledProcess process = new KilledProcess(Path.of(arguments[0]), Long.parseLong(arguments[1]));
        process.reportStoredCells();
        for (int shard = 0; shard < SHARDS; shard++) {
            process.write(shard);
        }
        // Exit eventually if the test fails to kill this process.
        if (!new CountDownLatch(1).await(60, TimeUnit.SECONDS)) {
            fail("the process was not killed within 60 s");
        }
    }

    private void reportStoredCells() throws Exception {
        if (!store.damage().isEmpty()) {
            fail(store.damage().toString());
        }
        CountDownLatch reported = new CountDownLatch(KEYS);
        for (int number = 0; number < KEYS; number++) {
            int current = number;
            Key key = key(number);
            threads.shard(shardOf(key))
                    .execute(() -> store.shard(shardOf(key)).read(key, outcome -> {
                        reportStored(current, outcome);
                        reported.countDown();
                    }));
        }
        if (!reported.await(30, TimeUnit.SECONDS)) {
            fail("the reads timed out");
        }
        report(READY, 0, 0);
    }

    private void reportStored(int number, ReadOutcome outcome) {
        switch (outcome) {
            case ReadOutcome.Refused refused -> fail("a read was rejected: " + refused);
            case ReadOutcome.Found found -> {
                if (found.cell() instanceof Cell.Live live) {
                    long timestamp = live.version().timestamp();
                    if (!Arrays.equals(live.bytes(), value(number, timestamp))) {
                        fail("the value of key " + number + " is not what was written");
                    }
                    report(STORED, number, timestamp);
                }
            }
        }
    }

    private void write(int shard) {
        Random random = new Random(firstTimestamp + shard);
        long[] timestamp = {firstTimestamp + shard};
        for (int i = 0; i < IN_FLIGHT_PER_SHARD; i++) {
            threads.shard(shard).execute(() -> writeNext(shard, random, timestamp));
        }
    }

    private void writeNext(int shard, Random random, long[] timestamp) {
        int number = random.nextInt(KEYS);
        while (shardOf(key(number)) != shard) {
            number = random.nextInt(KEYS);
        }
        int chosen = number;
        long writeTimestamp = timestamp[0] += SHARDS;
        Durability durability = number % 2 == 0 ? Durability.FSYNC : Durability.INTERVAL;
        Cell cell = new Cell.Live(
                new Version(writeTimestamp, NODE), Cell.NEVER, TypedValue.string(value(number, writeTimestamp)));
        store.shard(shard).write(key(number), cell, durability, outcome -> {
            if (outcome instanceof WriteOutcome.Stored) {
                report(ACKNOWLEDGED, chosen, writeTimestamp);
            }
            threads.shard(shard).execute(() -> writeNext(shard, random, timestamp));
        });
    }

    private synchronized void report(int kind, int number, long timestamp) {
        try {
            out.writeByte(kind);
            out.writeInt(number);
            out.writeLong(timestamp);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Key key(int number) {
        return Key.of("default", "key-" + number);
    }

    private static int shardOf(Key key) {
        return key.slot() % SHARDS;
    }

    private static byte[] value(int number, long timestamp) {
        Random random = new Random(31 * timestamp + number);
        byte[] value = new byte[random.nextInt(20) == 0 ? 20_000 : random.nextInt(200)];
        random.nextBytes(value);
        return value;
    }
}
