package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.ClusterOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToIntFunction;
import redis.clients.jedis.Jedis;

/** A number of Jedis connections, each with its own thread, that are spread over some ports of a server. */
record JedisClients(Server server, int connections, List<Integer> ports) {

    /**
     * Repeats an operation on each connection, at least once. All connections stop at the same time, so that they
     * compete until the end.
     *
     * @param operation returns the number of calls that it completed
     */
    Sample repeat(Duration time, ToIntFunction<Jedis> operation) throws IOException, InterruptedException {
        LongAdder calls = new LongAdder();
        Meter meter = new Meter(server);
        long start = System.nanoTime();
        List<Callable<List<Long>>> workers = new ArrayList<>();
        for (int connection = 0; connection < connections; connection++) {
            int port = ports.get(connection % ports.size());
            workers.add(() -> repeatUntil(start + time.toNanos(), port, operation, calls));
        }
        List<Long> latencies = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(connections)) {
            for (Future<List<Long>> worker : threads.invokeAll(workers)) {
                latencies.addAll(worker.get());
            }
        } catch (ExecutionException e) {
            throw new IOException("a command failed on " + server.name() + ": " + e.getCause(), e);
        }
        return meter.stop(calls.sum(), latencies);
    }

    /** Returns the operation's latencies in nanoseconds. */
    private static List<Long> repeatUntil(long endNanos, int port, ToIntFunction<Jedis> operation, LongAdder calls) {
        List<Long> latencies = new ArrayList<>();
        try (Jedis redis = ClusterOptions.connectRedis(port)) {
            do {
                long start = System.nanoTime();
                calls.add(operation.applyAsInt(redis));
                latencies.add(System.nanoTime() - start);
            } while (System.nanoTime() - endNanos < 0);
        }
        return latencies;
    }
}
