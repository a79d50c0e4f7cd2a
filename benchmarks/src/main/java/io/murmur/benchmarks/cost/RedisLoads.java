package io.murmur.benchmarks.cost;

import com.google.common.math.Quantiles;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.node.demo.LocalCluster;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Generates load with {@code redis-benchmark} and {@code redis-cli}, and measures the server's CPU time. */
final class RedisLoads {
    /** Minimum number of requests per run. The first run uses it to estimate the throughput. */
    private static final int TRIAL_CALLS = 20_000;

    /** The keys of {@code redis-benchmark} consist of this prefix and 12 digits. */
    private static final String KEY_PREFIX = "key:";

    private final int clients;
    private final int valueBytes;
    private final int keys;
    private final Map<List<Object>, Double> rates = new HashMap<>();
    private int bulkLoads;

    /** A port to send commands to, and the processes whose CPU time is counted. */
    record Server(String name, int port, List<ProcessHandle> processes) {
        /** Sends commands to the first node, and counts the CPU time of all nodes. */
        static Server of(String name, LocalCluster nodes) {
            List<ProcessHandle> processes = IntStream.range(0, nodes.size())
                    .mapToObj(node -> nodes.process(node).toHandle())
                    .toList();
            return new Server(name, nodes.respPort(0), processes);
        }

        static Server of(String name, RedisProcesses redis) {
            return new Server(name, redis.port(), redis.handles());
        }

        private long cpuNanos() {
            return processes.stream()
                    .mapToLong(process -> process.info()
                            .totalCpuDuration()
                            .orElse(Duration.ZERO)
                            .toNanos())
                    .sum();
        }
    }

    /** One measurement. The p99 is 0 if not measured. The CPU time is per command, summed over all processes. */
    record Sample(double callsPerSecond, double p99Millis, double cpuMicros) {
        /** Takes the median of each metric separately, because a flush distorts the p99 more than the CPU time. */
        static Sample median(List<Sample> turns) {
            return new Sample(
                    median(turns, Sample::callsPerSecond),
                    median(turns, Sample::p99Millis),
                    median(turns, Sample::cpuMicros));
        }

        private static double median(List<Sample> turns, ToDoubleFunction<Sample> metric) {
            return Quantiles.median().compute(turns.stream().mapToDouble(metric).toArray());
        }
    }

    RedisLoads(int clients, int valueBytes, int keys) {
        this.clients = clients;
        this.valueBytes = valueBytes;
        this.keys = keys;
    }

    /** Sends a command {@code count} times with redis-benchmark, in pipelines of {@code pipelined} commands. */
    Sample calls(long count, Server server, String command, int pipelined) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of("redis-benchmark", "--csv", "-t", command));
        Map.of("-p", server.port, "-c", clients, "-d", valueBytes, "-r", keys, "-n", count, "-P", pipelined)
                .forEach((option, number) -> line.addAll(List.of(option, String.valueOf(number))));
        long before = server.cpuNanos();
        String output = run(new ProcessBuilder(line));
        double cpuMicros = (server.cpuNanos() - before) / 1000.0 / count;
        // The columns are test, rps, avg, min, p50, p95, p99 and max, with latencies in milliseconds.
        String[] columns = output.strip().lines().toList().getLast().split("\",\"", -1);
        if (columns.length != 8) {
            throw new IOException("expected 8 columns from redis-benchmark, but got: " + output.strip());
        }
        return new Sample(Double.parseDouble(columns[1]), Double.parseDouble(columns[6]), cpuMicros);
    }

    /** Repeats {@code redis-benchmark}, which has no time limit, for about {@code time}. Uses the longest run's p99. */
    Sample runFor(Duration time, Server server, String command, int pipelined)
            throws IOException, InterruptedException {
        List<Object> load = List.of(server, command, pipelined);
        double wanted = time.toMillis() / 1000.0;
        double seconds = 0;
        double micros = 0;
        long calls = 0;
        long maxCount = 0;
        Sample longest = new Sample(0, 0, 0);
        while (seconds < 0.9 * wanted) {
            long count = (long) Math.max(TRIAL_CALLS, rates.getOrDefault(load, 0.0) * (wanted - seconds));
            // Rounds up, because redis-benchmark always sends full pipelines on all connections.
            count = Math.ceilDiv(count, (long) clients * pipelined) * clients * pipelined;
            Sample run = calls(count, server, command, pipelined);
            rates.put(load, run.callsPerSecond);
            seconds += count / run.callsPerSecond;
            micros += count * run.cpuMicros;
            calls += count;
            if (count > maxCount) {
                maxCount = count;
                longest = run;
            }
        }
        return new Sample(calls / seconds, longest.p99Millis, micros / calls);
    }

    /** Writes each key that the benchmark reads. */
    void fill(Server server) throws IOException, InterruptedException {
        pipe(server, KEY_PREFIX, keys);
    }

    /** Writes {@code count} new keys over one connection with {@code redis-cli --pipe}. */
    Sample bulk(Server server, int count) throws IOException, InterruptedException {
        return pipe(server, "bulk" + bulkLoads++ + ":", count);
    }

    private Sample pipe(Server server, String prefix, int count) throws IOException, InterruptedException {
        Path commands = Files.createTempFile("murmur-bulk", ".resp");
        try {
            String value = "x".repeat(valueBytes);
            try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(commands))) {
                for (int number = 0; number < count; number++) {
                    String key = String.format(Locale.ROOT, "%s%012d", prefix, number);
                    out.write(("*3\r\n$3\r\nSET\r\n" + bulkString(key) + bulkString(value))
                            .getBytes(StandardCharsets.US_ASCII));
                }
            }
            long before = server.cpuNanos();
            long start = System.nanoTime();
            run(new ProcessBuilder("redis-cli", "-p", String.valueOf(server.port), "--pipe")
                    .redirectInput(commands.toFile()));
            double seconds = (System.nanoTime() - start) / 1e9;
            return new Sample(count / seconds, 0, (server.cpuNanos() - before) / 1000.0 / count);
        } finally {
            Files.delete(commands);
        }
    }

    private static String bulkString(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    /** Runs a Redis tool and returns its output. Throws if the tool fails, as it does after an error reply. */
    private static String run(ProcessBuilder tool) throws IOException, InterruptedException {
        Process process = tool.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(tool.command().get(0) + " failed: "
                    + output.strip().lines().distinct().limit(5).toList());
        }
        return output;
    }
}
