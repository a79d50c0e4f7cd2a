package io.murmur.benchmarks.peers.cacheable;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.HdrHistogram.Histogram;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/**
 * A Spring application that uses one cache. Each cache gets its own JVM, so that caches share no JIT profiles or heap,
 * and so that a baseline can use the libraries of another build.
 */
final class BenchmarkApplication {

    /** The latency of one operation in this many is sampled. Reading the clock costs as much as the fastest hit. */
    private static final int SAMPLE_INTERVAL = 16;

    private final CachedMethods methods;
    private final Consumer<String> lockAndUnlock;
    private final int keys;
    private final Thread.Builder threadBuilder;

    private BenchmarkApplication(String cache, String address, int keys, Thread.Builder threadBuilder) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        this.lockAndUnlock = CacheClients.register(cache, address, context);
        context.register(CachedMethods.class);
        context.refresh();
        this.methods = context.getBean(CachedMethods.class);
        this.keys = keys;
        this.threadBuilder = threadBuilder;
    }

    /**
     * Reads lines of the form {@code OPERATION THREADS SECONDS}, and answers each with a {@link Measurement} in JSON.
     *
     * @param arguments the cache, its address, the number of keys, and {@code platform} or {@code virtual}
     */
    public static void main(String[] arguments) throws Exception {
        // Logs must not mix with the results, and the clients' threads must not keep a failed process alive.
        PrintStream results = System.out;
        System.setOut(System.err);
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        BenchmarkApplication application = new BenchmarkApplication(
                arguments[0],
                arguments[1],
                Integer.parseInt(arguments[2]),
                arguments[3].equals("virtual") ? Thread.ofVirtual() : Thread.ofPlatform());
        ObjectMapper json = new ObjectMapper();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            String[] words = line.split(" ", -1);
            results.println(json.writeValueAsString(
                    application.measure(words[0], Integer.parseInt(words[1]), Integer.parseInt(words[2]))));
        }
        System.exit(0);
    }

    private IntConsumer operation(String name, int thread) {
        return switch (name) {
            case "string" -> methods::description;
            case "record" -> key -> methods.product((long) keys + key);
            case "lock" -> key -> lockAndUnlock.accept("lock-" + thread + "-" + key);
            case "contended-lock" -> key -> lockAndUnlock.accept("lock");
            default -> throw new IllegalArgumentException("unknown operation: " + name);
        };
    }

    private Measurement measure(String operation, int threads, int seconds) throws Exception {
        long missesBefore = methods.misses();
        long cpuBefore = cpuNanos();
        long start = System.nanoTime();
        long end = start + TimeUnit.SECONDS.toNanos(seconds);
        List<Future<Histogram>> workers = new ArrayList<>();
        for (int thread = 0; thread < threads; thread++) {
            IntConsumer action = operation(operation, thread);
            FutureTask<Histogram> worker = new FutureTask<>(() -> repeat(action, end));
            threadBuilder.start(worker);
            workers.add(worker);
        }
        Histogram nanos = new Histogram(2);
        for (Future<Histogram> worker : workers) {
            nanos.add(worker.get());
        }
        double count = (double) nanos.getTotalCount() * SAMPLE_INTERVAL;
        return new Measurement(
                count * 1e9 / (System.nanoTime() - start),
                (cpuNanos() - cpuBefore) / count,
                nanos.getValueAtPercentile(50),
                nanos.getValueAtPercentile(99),
                methods.misses() - missesBefore);
    }

    /** Runs an action on random keys until the given time, and returns the sampled latencies. */
    private Histogram repeat(IntConsumer action, long endNanos) {
        SplittableRandom random = new SplittableRandom();
        Histogram nanos = new Histogram(TimeUnit.MINUTES.toNanos(1), 2);
        long now = System.nanoTime();
        while (now < endNanos) {
            for (int i = 1; i < SAMPLE_INTERVAL; i++) {
                action.accept(random.nextInt(keys));
            }
            long before = System.nanoTime();
            action.accept(random.nextInt(keys));
            now = System.nanoTime();
            nanos.recordValue(now - before);
        }
        return nanos;
    }

    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }
}
