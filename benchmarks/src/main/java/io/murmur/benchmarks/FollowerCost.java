package io.murmur.benchmarks;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.EntryChange;
import io.murmur.client.MurmurClient;
import io.murmur.client.Receipt;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Measurement of what a follower adds to the processor time of a write. Two clusters run side by side, so that a machine whose speed changes treats both alike. In each turn one is written to in a cache that is
 * followed and the other in one that is not, and in the next turn the other way round.
 *
 * <p>Each turn writes the same keys once, and waits until the follower has been told of all. So no two writes are told as one, and the data does not grow.
 */
@Command(
        name = "follower",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description =
                "Write to a cache that is followed and, in a second cluster, to one that is not, and report the nodes' processor time for a write.",
        footer = {"", "Example: ./murmur bench follower"})
final class FollowerCost implements Callable<Integer> {

    private static final int WARM_UP_ROUNDS = 24;
    private static final int ROUNDS = 16;
    private static final int WRITES = 50_000;
    private static final int IN_FLIGHT = 64;
    private static final int VALUE_BYTES = 100;
    private static final int PORTS_OF_A_CLUSTER = 100;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Results page = new Results(
                spec.commandLine().getOut(),
                "What a follower adds to a write",
                String.join(" ", spec.commandLine().getParseResult().originalArgs()),
                "two clusters side by side, each of " + cluster.words() + "; " + IN_FLIGHT + " writes of " + VALUE_BYTES
                        + " bytes in flight at each; in a round each cluster writes " + WRITES
                        + " keys to either cache, after "
                        + WARM_UP_ROUNDS + " rounds of warm-up");
        page.header("round", "not followed, microseconds", "followed", "ratio");
        try (Side first = new Side(cluster.start());
                Side second = new Side(cluster.startAnother("second", PORTS_OF_A_CLUSTER));
                ExecutorService beside = Executors.newSingleThreadExecutor()) {
            double aloneSum = 0;
            double followedSum = 0;
            for (int round = 1 - WARM_UP_ROUNDS; round <= ROUNDS; round++) {
                double alone = 0;
                double followed = 0;
                for (List<Side> sides : List.of(List.of(first, second), List.of(second, first))) {
                    Side plain = sides.getFirst();
                    Side watched = sides.getLast();
                    alone -= plain.micros();
                    followed -= watched.micros();
                    CompletableFuture<?> other = CompletableFuture.runAsync(() -> write(plain.alone), beside);
                    write(watched.followed);
                    watched.awaitFollower();
                    other.join();
                    alone += plain.micros();
                    followed += watched.micros();
                }
                if (round > 0) {
                    aloneSum += alone;
                    followedSum += followed;
                    report(page, String.valueOf(round), alone, followed);
                }
            }
            report(page, "all", aloneSum / ROUNDS, followedSum / ROUNDS);
        }
        page.write(results.folder(), "follower");
        return 0;
    }

    /** One of the clusters, with its client and its follower. */
    private static final class Side implements AutoCloseable {
        private final LocalCluster nodes;
        private final MurmurClient client;
        private final Cache<Long, byte[]> alone;
        private final Cache<Long, byte[]> followed;
        private final Semaphore told = new Semaphore(0);

        Side(LocalCluster nodes) {
            this.nodes = nodes;
            this.client = ClusterOptions.connect(ClusterOptions.addresses(nodes));
            this.alone = create("alone");
            this.followed = create("followed");
            Thread.ofPlatform()
                    .daemon()
                    .start(() -> followed.changes("bench")
                            .forEach(change -> told.release(change instanceof EntryChange.Put ? 1 : 0)));
        }

        private Cache<Long, byte[]> create(String name) {
            client.createCache(name, CacheOptions.DEFAULT).join();
            return client.cache(name, Codec.decimal(), Codec.bytes());
        }

        void awaitFollower() throws IOException, InterruptedException {
            if (!told.tryAcquire(WRITES, 1, TimeUnit.MINUTES)) {
                throw new IOException(
                        "the follower was told of " + told.availablePermits() + " of " + WRITES + " writes");
            }
        }

        /** Returns the processor time of its nodes so far. */
        double micros() {
            return IntStream.range(0, nodes.size())
                    .mapToDouble(node -> nodes.process(node)
                                    .info()
                                    .totalCpuDuration()
                                    .orElseThrow()
                                    .toNanos()
                            / 1e3)
                    .sum();
        }

        @Override
        public void close() {
            client.close();
            nodes.close();
        }
    }

    private static void write(Cache<Long, byte[]> cache) {
        Semaphore free = new Semaphore(IN_FLIGHT);
        List<CompletableFuture<Receipt>> writes = new ArrayList<>();
        for (long key = 0; key < WRITES; key++) {
            free.acquireUninterruptibly();
            writes.add(cache.put(key, new byte[VALUE_BYTES]).whenComplete((receipt, failure) -> free.release()));
        }
        writes.forEach(CompletableFuture::join);
    }

    /** Takes the microseconds of a round. */
    private static void report(Results page, String round, double aloneMicros, double followedMicros) {
        double alone = aloneMicros / (2 * WRITES);
        double followed = followedMicros / (2 * WRITES);
        page.row(
                round,
                String.format(Locale.ROOT, "%.1f", alone),
                String.format(Locale.ROOT, "%.1f", followed),
                String.format(Locale.ROOT, "%.3f", followed / alone));
        page.fact(Map.of("benchmark", "follower", "round", round, "aloneMicros", alone, "followedMicros", followed));
    }
}
