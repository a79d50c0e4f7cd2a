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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Measurement of what a follower adds to the processor time of a write. Each turn writes the same keys once, and waits until the follower has been told of all.
 * So no two writes are told as one, and the data does not grow: a flush or a compaction would count for the cache whose turn it happens to be.
 */
@Command(
        name = "follower",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description =
                "Write in turns to a cache that is followed and to one that is not, and report the nodes' processor time for a write.",
        footer = {"", "Example: ./murmur bench follower"})
final class FollowerCost implements Callable<Integer> {

    private static final int WARM_UP_TURNS = 8;
    private static final int TURNS = 12;
    private static final int WRITES = 50_000;
    private static final int IN_FLIGHT = 64;
    private static final int VALUE_BYTES = 100;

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
                cluster.words() + "; " + IN_FLIGHT + " writes of " + VALUE_BYTES + " bytes in flight, " + WRITES
                        + " keys in each turn, after " + WARM_UP_TURNS + " turns of warm-up");
        page.header("turn", "not followed, microseconds", "followed", "ratio");
        try (LocalCluster nodes = cluster.start();
                MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            Cache<Long, byte[]> alone = create(client, "alone");
            Cache<Long, byte[]> followed = create(client, "followed");
            Semaphore told = new Semaphore(0);
            Thread.ofPlatform()
                    .daemon()
                    .start(() -> followed.changes("bench")
                            .forEach(change -> told.release(change instanceof EntryChange.Put ? 1 : 0)));
            double aloneSum = 0;
            double followedSum = 0;
            for (int turn = 1 - WARM_UP_TURNS; turn <= TURNS; turn++) {
                double start = micros(nodes);
                write(alone);
                double between = micros(nodes);
                write(followed);
                if (!told.tryAcquire(WRITES, 1, TimeUnit.MINUTES)) {
                    throw new IOException(
                            "the follower was told of " + told.availablePermits() + " of " + WRITES + " writes");
                }
                double end = micros(nodes);
                if (turn > 0) {
                    aloneSum += between - start;
                    followedSum += end - between;
                    report(page, String.valueOf(turn), (between - start) / WRITES, (end - between) / WRITES);
                }
            }
            report(page, "all", aloneSum / TURNS / WRITES, followedSum / TURNS / WRITES);
        }
        page.write(results.folder(), "follower");
        return 0;
    }

    private static Cache<Long, byte[]> create(MurmurClient client, String name) {
        client.createCache(name, CacheOptions.DEFAULT).join();
        return client.cache(name, Codec.decimal(), Codec.bytes());
    }

    private static void write(Cache<Long, byte[]> cache) throws InterruptedException {
        Semaphore free = new Semaphore(IN_FLIGHT);
        List<CompletableFuture<Receipt>> writes = new ArrayList<>();
        for (long key = 0; key < WRITES; key++) {
            free.acquire();
            writes.add(cache.put(key, new byte[VALUE_BYTES]).whenComplete((receipt, failure) -> free.release()));
        }
        writes.forEach(CompletableFuture::join);
    }

    private static double micros(LocalCluster nodes) {
        return IntStream.range(0, nodes.size())
                .mapToDouble(node -> nodes.process(node)
                                .info()
                                .totalCpuDuration()
                                .orElseThrow()
                                .toNanos()
                        / 1e3)
                .sum();
    }

    private static void report(Results page, String turn, double alone, double followed) {
        page.row(
                turn,
                String.format(Locale.ROOT, "%.1f", alone),
                String.format(Locale.ROOT, "%.1f", followed),
                String.format(Locale.ROOT, "%.2f", followed / alone));
        page.fact(Map.of("benchmark", "follower", "turn", turn, "aloneMicros", alone, "followedMicros", followed));
    }
}
