package io.murmur.benchmarks.cost;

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
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/** Measures threads that each repeat a blocking operation. */
final class Threads {
    /** The work of one thread. */
    interface Worker {
        /** Calls {@code repeat} once, with an operation that returns the number of its commands. */
        void run(int thread, Consumer<IntSupplier> repeat);
    }

    private Threads() {}

    static Sample measure(Server server, int count, Duration time, Worker worker)
            throws IOException, InterruptedException {
        LongAdder calls = new LongAdder();
        Meter meter = new Meter(server);
        long endNanos = System.nanoTime() + time.toNanos();
        List<Callable<List<Long>>> tasks = new ArrayList<>();
        IntStream.range(0, count)
                .forEach(thread -> tasks.add(() -> {
                    List<Long> latencies = new ArrayList<>();
                    worker.run(thread, operation -> {
                        do {
                            long start = System.nanoTime();
                            calls.add(operation.getAsInt());
                            latencies.add(System.nanoTime() - start);
                        } while (System.nanoTime() - endNanos < 0);
                    });
                    return latencies;
                }));
        List<Long> latencies = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(count)) {
            for (Future<List<Long>> task : threads.invokeAll(tasks)) {
                latencies.addAll(task.get());
            }
        } catch (ExecutionException e) {
            throw new IOException("a command failed on " + server.name() + ": " + e.getCause(), e);
        }
        return meter.stop(calls.sum(), latencies);
    }
}
