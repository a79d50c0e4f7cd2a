package io.murmur.benchmarks.driver;

import io.murmur.benchmarks.driver.Workload.Distribution;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The main loop of a benchmark client process. Connects, prints {@code ready}, and runs commands from standard input:
 *
 * <pre>
 * fill keys=N keyBytes=N valueBytes=N inFlight=N
 * run keys=N keyBytes=N valueBytes=N inFlight=N reads=0.5 distribution=uniform|zipf seed=N
 *     warmup=SECONDS seconds=SECONDS [increments=true]
 * </pre>
 *
 * <p>Each command prints one JSON line, which is {@code {"failed": reason}} if the command is invalid. {@code run} also
 * prints {@code measuring} and {@code measured}, so that the parent can sample the servers over the same interval.
 */
public final class DriverProcess {

    static final String READY = "ready";
    static final String MEASURING = "measuring";
    static final String MEASURED = "measured";

    private static final int MAX_SECONDS = 24 * 3600;

    private final Target target;
    private final PrintStream out;

    private DriverProcess(Target target, PrintStream out) {
        this.target = target;
        this.out = out;
    }

    /** Runs commands until standard input is closed, then exits the JVM. Call it from the client's main method. */
    public static void serve(String[] arguments, TargetFactory factory) {
        PrintStream replies = System.out;
        // Keeps the output of libraries out of the reply stream.
        System.setOut(System.err);
        int code = 0;
        try {
            serve(
                    List.of(arguments),
                    factory,
                    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)),
                    replies);
        } catch (Exception e) {
            e.printStackTrace();
            code = 1;
        }
        // The library's non-daemon threads would keep the JVM alive.
        System.exit(code);
    }

    static void serve(List<String> arguments, TargetFactory factory, BufferedReader in, PrintStream out)
            throws Exception {
        try (Target target = factory.connect(arguments)) {
            DriverProcess process = new DriverProcess(target, out);
            process.print(READY);
            String line = in.readLine();
            while (line != null) {
                process.print(process.execute(line.strip()));
                line = in.readLine();
            }
        }
    }

    private void print(String line) {
        out.println(line);
        out.flush();
    }

    private String execute(String line) throws InterruptedException {
        Map<String, Object> result;
        try {
            String[] words = line.split(" +", -1);
            Settings settings = Settings.parse(words);
            result = switch (words[0]) {
                case "fill" -> fill(settings);
                case "run" -> run(settings);
                default -> throw new IllegalArgumentException("expected fill or run, but got " + words[0]);
            };
        } catch (IllegalArgumentException e) {
            result = Map.of("failed", String.valueOf(e.getMessage()));
        }
        return JsonLine.of(result);
    }

    private Map<String, Object> fill(Settings settings) {
        Workload workload = settings.workload(0, Distribution.UNIFORM, 1);
        int inFlight = settings.number("inFlight", 1, Integer.MAX_VALUE);
        target.expect(workload.valueBytes());
        ClosedLoop loop = new ClosedLoop(target, workload.preload(), inFlight);
        loop.measure(true);
        long cpu = cpuMicros();
        long retries = target.retries();
        long start = System.nanoTime();
        LoadStatistics statistics = loop.start().join();
        double seconds = (System.nanoTime() - start) / 1e9;
        return result(statistics, seconds, target.retries() - retries, cpuMicros() - cpu);
    }

    private Map<String, Object> run(Settings settings) throws InterruptedException {
        Workload workload = settings.workload(
                settings.fraction("reads"),
                Distribution.valueOf(settings.text("distribution").toUpperCase(Locale.ROOT)),
                settings.number("seed", Integer.MIN_VALUE, Integer.MAX_VALUE));
        int warmup = settings.number("warmup", 0, MAX_SECONDS);
        int seconds = settings.number("seconds", 1, MAX_SECONDS);
        int inFlight = settings.number("inFlight", 1, Integer.MAX_VALUE);
        target.expect(workload.valueBytes());
        boolean isIncrement = "true".equals(settings.values().get("increments"));
        ClosedLoop loop = new ClosedLoop(target, isIncrement ? workload.increments() : workload.mix(0), inFlight);
        CompletableFuture<LoadStatistics> ended = new CompletableFuture<>();
        // Uses a separate thread, because start() does not return while requests keep failing synchronously.
        Thread.ofPlatform().daemon().name("load").start(() -> loop.start().thenAccept(ended::complete));
        TimeUnit.SECONDS.sleep(warmup);
        print(MEASURING);
        long cpu = cpuMicros();
        long retries = target.retries();
        loop.measure(true);
        long start = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        loop.measure(false);
        double measured = (System.nanoTime() - start) / 1e9;
        long used = cpuMicros() - cpu;
        long retried = target.retries() - retries;
        print(MEASURED);
        loop.stop();
        return result(ended.join(), measured, retried, used);
    }

    private static Map<String, Object> result(
            LoadStatistics statistics, double seconds, long retries, long clientCpuMicros) {
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("operations", statistics.operations());
        result.put("seconds", seconds);
        result.put("errors", statistics.errorCount());
        result.put("errorKinds", statistics.errors());
        result.put("misses", statistics.misses());
        result.put("retries", retries);
        result.put("clientCpuMicros", clientCpuMicros);
        result.put("readMicros", latencies(statistics.readMicros()));
        result.put("writeMicros", latencies(statistics.writeMicros()));
        result.put("allMicros", latencies(statistics.allMicros()));
        return result;
    }

    private static Map<String, Long> latencies(Histogram micros) {
        Map<String, Long> latencies = new LinkedHashMap<>();
        latencies.put("count", micros.getTotalCount());
        latencies.put("p50", micros.getValueAtPercentile(50));
        latencies.put("p99", micros.getValueAtPercentile(99));
        latencies.put("p999", micros.getValueAtPercentile(99.9));
        latencies.put("max", micros.getMaxValue());
        return latencies;
    }

    private static long cpuMicros() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system
                ? system.getProcessCpuTime() / 1000
                : 0;
    }

    /** The {@code name=value} arguments of a command. */
    private record Settings(Map<String, String> values) {

        static Settings parse(String[] words) {
            Map<String, String> values = new HashMap<>();
            for (int i = 1; i < words.length; i++) {
                int sign = words[i].indexOf('=');
                if (sign < 1) {
                    throw new IllegalArgumentException("expected name=value, but got " + words[i]);
                }
                values.put(words[i].substring(0, sign), words[i].substring(sign + 1));
            }
            return new Settings(values);
        }

        Workload workload(double reads, Distribution distribution, long seed) {
            return new Workload(
                    number("keys", 1, Integer.MAX_VALUE),
                    number("keyBytes", 1, Integer.MAX_VALUE),
                    number("valueBytes", 0, Integer.MAX_VALUE),
                    reads,
                    distribution,
                    seed);
        }

        String text(String name) {
            @Nullable String value = values.get(name);
            if (value == null) {
                throw new IllegalArgumentException("missing argument: " + name);
            }
            return value;
        }

        int number(String name, int min, int max) {
            long value = Long.parseLong(text(name));
            if (value < min || value > max) {
                throw new IllegalArgumentException(name + " must be from " + min + " to " + max + ", not " + value);
            }
            return (int) value;
        }

        double fraction(String name) {
            return Double.parseDouble(text(name));
        }
    }
}
