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

/** Loads that Redis' own tools put on a server, and the processor time that its processes take for them. */
final class RedisLoads {
    /** Of a run of the benchmark by which the rate is found. */
    private static final int TRIAL_CALLS = 20_000;

    /** The benchmark's keys are this and 12 digits. */
    private static final String KEY_PREFIX = "key:";

    private final int clients;
    private final int valueBytes;
    private final int keys;
    private final Map<List<Object>, Double> rates = new HashMap<>();
    private int bulkLoads;

    /** A port to send commands to, and the processes whose CPU time is counted. */
    record Server(String name, int port, List<ProcessHandle> processes) {
        /** Returns the nodes, of which the first is called. */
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

    /**
     * Outcome of a load.
     *
     * @param p99Millis 0 if it was not measured
     * @param cpuMicros of all of a server's processes, for one call
     */
    record Turn(double callsPerSecond, double p99Millis, double cpuMicros) {
        /** Returns the median of each figure by itself: a flush that falls into one turn spoils its p99 more than its cost. */
        static Turn median(List<Turn> turns) {
            return new Turn(
                    median(turns, Turn::callsPerSecond),
                    median(turns, Turn::p99Millis),
                    median(turns, Turn::cpuMicros));
        }

        private static double median(List<Turn> turns, ToDoubleFunction<Turn> figure) {
            return Quantiles.median().compute(turns.stream().mapToDouble(figure).toArray());
        }
    }

    RedisLoads(int clients, int valueBytes, int keys) {
        this.clients = clients;
        this.valueBytes = valueBytes;
        this.keys = keys;
    }

    /** Sends a command {@code count} times with redis-benchmark, in pipelines of {@code pipelined} commands. */
    Turn calls(long count, Server server, String command, int pipelined) throws IOException, InterruptedException {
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
        return new Turn(Double.parseDouble(columns[1]), Double.parseDouble(columns[6]), cpuMicros);
    }

    /** The same for about so long. The benchmark only counts, so it may take several runs; latencies are those of the longest. */
    Turn during(Duration time, Server server, String command, int pipelined) throws IOException, InterruptedException {
        List<Object> load = List.of(server, command, pipelined);
        double wanted = time.toMillis() / 1000.0;
        double seconds = 0;
        double micros = 0;
        long calls = 0;
        long most = 0;
        Turn longest = new Turn(0, 0, 0);
        while (seconds < 0.9 * wanted) {
            long count = (long) Math.max(TRIAL_CALLS, rates.getOrDefault(load, 0.0) * (wanted - seconds));
            // Whole pipelines on all connections: the benchmark sends them even where it counts fewer.
            count = Math.ceilDiv(count, (long) clients * pipelined) * clients * pipelined;
            Turn run = calls(count, server, command, pipelined);
            rates.put(load, run.callsPerSecond);
            seconds += count / run.callsPerSecond;
            micros += count * run.cpuMicros;
            calls += count;
            if (count > most) {
                most = count;
                longest = run;
            }
        }
        return new Turn(calls / seconds, longest.p99Millis, micros / calls);
    }

    /** Writes each key that the benchmark reads. */
    void fill(Server server) throws IOException, InterruptedException {
        pipe(server, KEY_PREFIX, keys);
    }

    /** Writes so many new keys over one connection, by {@code redis-cli --pipe}. */
    Turn bulk(Server server, int count) throws IOException, InterruptedException {
        return pipe(server, "bulk" + bulkLoads++ + ":", count);
    }

    private Turn pipe(Server server, String prefix, int count) throws IOException, InterruptedException {
        Path commands = Files.createTempFile("murmur-bulk", ".resp");
        try {
            String value = "x".repeat(valueBytes);
            try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(commands))) {
                for (int number = 0; number < count; number++) {
                    String key = String.format(Locale.ROOT, "%s%012d", prefix, number);
                    out.write(("*3\r\n$3\r\nSET\r\n" + word(key) + word(value)).getBytes(StandardCharsets.US_ASCII));
                }
            }
            long before = server.cpuNanos();
            long start = System.nanoTime();
            run(new ProcessBuilder("redis-cli", "-p", String.valueOf(server.port), "--pipe")
                    .redirectInput(commands.toFile()));
            double seconds = (System.nanoTime() - start) / 1e9;
            return new Turn(count / seconds, 0, (server.cpuNanos() - before) / 1000.0 / count);
        } finally {
            Files.delete(commands);
        }
    }

    private static String word(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    /** Both tools fail when a server has answered with an error. */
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
