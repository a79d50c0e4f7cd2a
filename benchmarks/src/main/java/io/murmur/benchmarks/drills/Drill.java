package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.ClusterOptions;
import io.murmur.benchmarks.Results;
import io.murmur.client.MurmurClient;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;

/** One drill while it is played: its nodes, its callers, and the figures that it reports. */
final class Drill {

    static final int NODES = 3;

    /** After so long Jedis gives a call up, with its default settings. */
    static final long PATIENCE_MILLIS = 2_000;

    /** Longer than any target, so that a miss is measured. */
    private static final int TIMEOUT_MILLIS = 60_000;

    final ClusterOptions cluster;
    private final String name;
    private final Results page;
    private boolean isMet = true;

    Drill(String name, ClusterOptions cluster, Results page) {
        this.name = name;
        this.cluster = cluster;
        this.page = page;
    }

    /** Reports a figure that has no target. */
    void note(String what, long measured) {
        report(what, measured, "", "");
    }

    void atMost(String what, long measured, long target) {
        judge(what, measured, target == 0 ? "0" : text(target) + " at most", measured <= target);
    }

    /** Reports a figure which shows that the drill has happened at all. */
    void atLeast(String what, long measured, long target) {
        judge(what, measured, text(target) + " at least", measured >= target);
    }

    private void judge(String what, long measured, String target, boolean holds) {
        isMet &= holds;
        report(what, measured, target, holds ? "yes" : "**no**");
    }

    private void report(String what, long measured, String target, String verdict) {
        page.row(name, what, text(measured), target, verdict);
        page.fact(Map.of("benchmark", "drills", "drill", name, "what", what, "measured", measured));
    }

    static String text(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    boolean isMet() {
        return isMet;
    }

    static Jedis jedis(LocalCluster nodes, int node) {
        return new Jedis(
                nodes.host(node),
                nodes.respPort(node),
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(TIMEOUT_MILLIS)
                        .autoNegotiateProtocol(false)
                        .build());
    }

    /** Returns a Java client with its default settings. */
    static MurmurClient client(LocalCluster nodes) {
        MurmurClient.Builder builder = MurmurClient.builder();
        ClusterOptions.addresses(nodes).forEach(builder::seed);
        return builder.build();
    }

    static long millisOf(Runnable call) {
        long start = System.nanoTime();
        call.run();
        return millisSince(start);
    }

    static long millisSince(long startNanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    /** What happens while callers call. */
    interface Incident {
        void happen() throws IOException, InterruptedException;
    }

    /** Has so many threads call again and again, each with its number, until the incident is over. Throws what one of them has thrown. */
    static void during(int threads, IntConsumer call, Incident incident) throws IOException, InterruptedException {
        AtomicBoolean isOver = new AtomicBoolean();
        try (ExecutorService pool = Executors.newCachedThreadPool()) {
            List<Future<?>> callers = new ArrayList<>();
            IntStream.range(0, threads)
                    .forEach(number -> callers.add(pool.submit(() -> {
                        while (!isOver.get()) {
                            call.accept(number);
                        }
                    })));
            try {
                incident.happen();
            } finally {
                isOver.set(true);
            }
            for (Future<?> caller : callers) {
                caller.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("a caller has failed: " + e.getCause(), e);
        }
    }
}
