package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.cli.NodeProcesses;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that reads are fresh and acknowledged writes survive, under contention, overload and node failures. */
class ConsistencyTest {

    private static final Duration MAX_STALENESS = Duration.ofMillis(500);

    private static Nodes nodes;

    @BeforeAll
    static void startCluster() throws Exception {
        // With small memtables, flushes and compactions run during the tests.
        nodes = Nodes.start("consistency", "storage.memtable-bytes=1MiB", "storage.log-segment-bytes=1MiB");
    }

    @AfterAll
    static void stopCluster() {
        nodes.close();
    }

    @BeforeEach
    void awaitRecovery() throws Exception {
        nodes.awaitReady();
    }

    /** Concurrent reads of one key share their read repairs, which must not hand any of them an older value. */
    @Test
    @Tag("slow")
    void readsOfHotKeyAreNeverStaleWhileNodesFail() throws Exception {
        try (MurmurClient client = nodes.client()) {
            Registers hot = new Registers(client, "hot-", 1, 100);
            try (Load load = new Load(9, thread -> {
                if (thread == 0) {
                    hot.write(0);
                } else {
                    hot.read(0);
                }
            })) {
                NodeProcesses.Action progress = () -> {
                    load.awaitMore("writes", hot::writes, 100);
                    load.awaitMore("reads", hot::reads, 100);
                };
                progress.run();
                nodes.whileKilled(0, progress);
                progress.run();
                nodes.whilePaused(1, progress);
                progress.run();
            }
            hot.assertNothingLost();
        }
    }

    @Test
    @Tag("slow")
    void nearCacheFailsRatherThanExceedItsStalenessBoundWhenNodesAreSilent() throws Exception {
        try (MurmurClient writer = nodes.client();
                MurmurClient reader = nodes.client()) {
            Cache<String, Long> cache = writer.cache("default", Codec.string(), Codec.decimal());
            NearCache<String, Long> near =
                    reader.cache("default", Codec.string(), Codec.decimal()).near(1 << 20, MAX_STALENESS);
            Map<Long, Long> acknowledgedAt = new ConcurrentHashMap<>();
            AtomicLong reads = new AtomicLong();
            Runnable write = () -> {
                long next = acknowledgedAt.size() + 1L;
                cache.put("near", next);
                acknowledgedAt.put(next, System.nanoTime());
            };
            Runnable read = () -> {
                long start = System.nanoTime();
                long replacedAt = acknowledgedAt.getOrDefault(near.get("near").orElse(0L) + 1, start);
                assertThat(Duration.ofNanos(start - replacedAt)).isLessThanOrEqualTo(MAX_STALENESS);
                reads.incrementAndGet();
            };
            try (Load load = new Load(2, thread -> ignoreFailure(thread == 0 ? write : read))) {
                load.awaitMore("writes", acknowledgedAt::size, 10);
                for (int node = 0; node < Nodes.FOUNDERS; node++) {
                    nodes.whilePaused(node, () -> {
                        load.awaitMore("writes", acknowledgedAt::size, 10);
                        awaitStalenessBound();
                        load.awaitMore("reads", reads::get, 10);
                    });
                }
            }
            Nodes.await("the value is cached", () -> ignoreFailure(read));
            NodeProcesses.Action readFails = () -> {
                awaitStalenessBound();
                assertThatThrownBy(() -> near.get("near")).isInstanceOf(MurmurException.class);
            };
            nodes.whilePaused(0, () -> nodes.whilePaused(1, () -> nodes.whilePaused(2, readFails)));
        }
    }

    @Test
    @Tag("soak")
    void noAcknowledgedWriteIsLostUnderOverloadAndCompaction() throws Exception {
        int threads = 256;
        int keysPerThread = 8;
        try (MurmurClient client = nodes.client()) {
            Registers registers = new Registers(client, "overload-", threads * keysPerThread, 4096);
            try (Load load = new Load(threads, thread -> {
                ThreadLocalRandom random = ThreadLocalRandom.current();
                registers.write(thread * keysPerThread + random.nextInt(keysPerThread));
                registers.read(random.nextInt(threads * keysPerThread));
            })) {
                NodeProcesses.Action progress = () -> load.awaitMore("writes", registers::writes, 3_000);
                progress.run();
                nodes.whileKilled(2, progress);
                progress.run();
            }
            // Every quorum now includes the node that missed writes.
            nodes.whileKilled(0, registers::assertNothingLost);
        }
    }

    /** Waits until every value that is cached now is too old to be served. */
    private static void awaitStalenessBound() {
        long start = System.nanoTime();
        Nodes.await("the staleness bound has passed", () -> System.nanoTime() - start > MAX_STALENESS.toNanos());
    }

    /** Returns whether the request succeeded. */
    private static boolean ignoreFailure(Runnable request) {
        try {
            request.run();
            return true;
        } catch (MurmurException e) {
            return false;
        }
    }
}
