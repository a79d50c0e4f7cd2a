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
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/**
 * A Spring application that uses one cache. Each cache gets its own JVM, so that caches share no JIT profiles or heap,
 * and so that a baseline can use the libraries of another build.
 */
final class BenchmarkApplication {

    /** The latency of one operation in this many is sampled. Reading the clock costs as much as the fastest hit. */
    private static final int SAMPLE_INTERVAL = 16;

    private static final String MESSAGE = "x".repeat(100);

    /** One operation on a key, which returns false if no work is left. */
    private interface Action {
        boolean run(int key) throws InterruptedException;
    }

    private final CachedMethods methods;
    private final ClientOperations client;
    private final int keys;
    private final Thread.Builder threadBuilder;

    private BenchmarkApplication(String cache, String address, int keys, Thread.Builder threadBuilder) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        Supplier<ClientOperations> operations = CacheClients.register(cache, address, context);
        context.register(CachedMethods.class);
        context.refresh();
        this.methods = context.getBean(CachedMethods.class);
        this.client = operations.get();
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

    private Action operation(String name, int thread) {
        return switch (name) {
            case "string" -> unending(methods::description);
            case "record" -> unending(key -> methods.product((long) keys + key));
            case "lock" -> unending(key -> client.lockAndUnlock("lock-" + thread + "-" + key));
            case "contended-lock" -> unending(key -> client.lockAndUnlock("lock"));
            case "send" -> unending(key -> client.send(MESSAGE));
            case "receive" -> key -> client.receiveAndAcknowledge();
            case "transaction" -> unending(key -> client.transfer("account-" + key, "account-" + otherThan(key)));
            default -> throw new IllegalArgumentException("unknown operation: " + name);
        };
    }

    private static Action unending(IntConsumer operation) {
        return key -> {
            operation.accept(key);
            return true;
        };
    }

    private int otherThan(int key) {
        return (key + ThreadLocalRandom.current().nextInt(1, keys)) % keys;
    }

    private Measurement measure(String operation, int threads, int seconds) throws Exception {
        long missesBefore = methods.misses();
        long cpuBefore = cpuNanos();
        long start = System.nanoTime();
        // Receiving ends when the queue is empty.
        long end = operation.equals("receive") ? Long.MAX_VALUE : start + TimeUnit.SECONDS.toNanos(seconds);
        LongAdder completed = new LongAdder();
        List<Future<Histogram>> workers = new ArrayList<>();
        for (int thread = 0; thread < threads; thread++) {
            Action action = operation(operation, thread);
            FutureTask<Histogram> worker = new FutureTask<>(() -> repeat(action, end, completed));
            threadBuilder.start(worker);
            workers.add(worker);
        }
        Histogram nanos = new Histogram(2);
        for (Future<Histogram> worker : workers) {
            nanos.add(worker.get());
        }
        long count = completed.sum();
        return new Measurement(
                count,
                count * 1e9 / (System.nanoTime() - start),
                (double) (cpuNanos() - cpuBefore) / count,
                0,
                nanos.getValueAtPercentile(50),
                nanos.getValueAtPercentile(99),
                methods.misses() - missesBefore);
    }

    /** Runs an action on random keys until the given time or its end, and returns the sampled latencies. */
    private Histogram repeat(Action action, long endNanos, LongAdder completed) throws InterruptedException {
        SplittableRandom random = new SplittableRandom();
        Histogram nanos = new Histogram(TimeUnit.MINUTES.toNanos(1), 2);
        long count = 0;
        for (long now = System.nanoTime(); now < endNanos; count++) {
            boolean isSample = count % SAMPLE_INTERVAL == SAMPLE_INTERVAL - 1;
            long before = isSample ? System.nanoTime() : 0;
            if (!action.run(random.nextInt(keys))) {
                break;
            }
            if (isSample) {
                now = System.nanoTime();
                nanos.recordValue(now - before);
            }
        }
        completed.add(count);
        return nanos;
    }

    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }
}
