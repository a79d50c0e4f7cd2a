package io.murmur.cli;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Reads and writes products and sessions at a fixed rate until it is closed, without waiting for replies. Each node's
 * zone has a Java client with the default levels and timeout. A fifth of the requests are writes.
 */
final class ShopLoad implements AutoCloseable {

    /** The time in which the rate rises from zero, while the JIT compilers of the nodes work. */
    static final Duration RAMP_UP = Duration.ofSeconds(50);

    private static final int REQUESTS_PER_SECOND = 1_500;
    private static final int KEYS = 20_000;
    private static final String VALUE = "x".repeat(200);

    private final List<MurmurClient> clients = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final Semaphore replies = new Semaphore(0);
    private final Random random = new Random(1);
    private final CompletableFuture<Void> sending;
    private volatile boolean isClosed;

    ShopLoad(LocalCluster cluster) {
        for (int node = 0; node < cluster.size(); node++) {
            MurmurClient.Builder builder = MurmurClient.builder().zone("zone-" + LocalCluster.name(node));
            IntStream.range(0, cluster.size()).mapToObj(cluster::address).forEach(builder::seed);
            clients.add(builder.clientName("shop").build());
        }
        sending = CompletableFuture.runAsync(this::run, Thread.ofPlatform().daemon()::start);
    }

    private void run() {
        List<AsyncCache<String, String>> products = caches("default");
        List<AsyncCache<String, String>> sessions = caches("sessions");
        long startNanos = System.nanoTime();
        int sent = 0;
        while (!isClosed) {
            for (double due = requestsDue((System.nanoTime() - startNanos) / 1e9); sent < due; sent++) {
                int zone = sent % clients.size();
                send(products.get(zone), sessions.get(zone)).whenComplete((result, failure) -> {
                    if (failure != null) {
                        failures.add(failure);
                    }
                    replies.release();
                });
            }
            LockSupport.parkNanos(1_000_000);
        }
        replies.acquireUninterruptibly(sent);
    }

    private List<AsyncCache<String, String>> caches(String name) {
        return clients.stream()
                .map(client ->
                        client.cache(name, Codec.string(), Codec.string()).async())
                .toList();
    }

    private static double requestsDue(double seconds) {
        double ramp = (double) RAMP_UP.toSeconds();
        // The integral of a rate that rises with the square of the time.
        return REQUESTS_PER_SECOND * (seconds < ramp ? ramp / 3 * Math.pow(seconds / ramp, 3) : seconds - ramp * 2 / 3);
    }

    private CompletableFuture<?> send(AsyncCache<String, String> products, AsyncCache<String, String> sessions) {
        return switch (random.nextInt(10)) {
            case 0 -> products.put("product:" + random.nextInt(KEYS), VALUE);
            case 1 -> sessions.put("session:" + random.nextInt(KEYS), VALUE);
            case 2, 3, 4 -> sessions.get("session:" + random.nextInt(KEYS));
            case 5 -> products.get("product:4711");
            // A few products get most of the reads.
            default -> products.get("product:" + (int) Math.pow(KEYS, random.nextDouble()));
        };
    }

    /** Returns the errors that the clients have seen. */
    List<Throwable> failures() {
        return List.copyOf(failures);
    }

    /** Stops sending, and waits for all replies. */
    @Override
    public void close() {
        isClosed = true;
        sending.join();
        clients.forEach(MurmurClient::close);
    }
}
