package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import com.google.common.collect.Maps;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import redis.clients.jedis.Jedis;

/** Sends commands to a server and measures its CPU time. Every method throws after an error reply. */
final class LoadGenerator {
    /** Minimum number of round trips per run. The first run uses it to estimate the throughput. */
    private static final long MIN_ROUND_TRIPS = 2_000;

    private static final int MAX_ENTRIES_IN_FLIGHT = 1_000;

    private final Server server;
    private final int clients;
    private final int keys;
    private final Duration time;

    /** The last measured throughput of each pipeline length and command. */
    private final Map<List<Object>, Double> rates = new HashMap<>();

    /**
     * Creates a generator.
     *
     * @param keys the range of the number that replaces each {@code __rand_int__} in a command
     * @param time the duration of a measurement that has no fixed number of commands
     */
    LoadGenerator(Server server, int clients, int keys, Duration time) {
        this.server = server;
        this.clients = clients;
        this.keys = keys;
        this.time = time;
    }

    /** Returns a generator with another number of connections and another range of random numbers. */
    LoadGenerator with(int connections, int range) {
        return new LoadGenerator(server, connections, range, time);
    }

    Server server() {
        return server;
    }

    /** Sends a command {@code count} times with random keys, in pipelines of {@code pipelined} commands. */
    Sample random(long count, int pipelined, String... command) throws IOException, InterruptedException {
        return benchmark(List.of("redis-benchmark", "-P", String.valueOf(pipelined)), count, command);
    }

    /** Sends a command once for each of the first {@code count} keys, which {@code redis-benchmark} cannot do. */
    Sample sequential(int count, String... command) throws IOException, InterruptedException {
        return benchmark(List.of("valkey-benchmark", "--sequential"), count, command);
    }

    private Sample benchmark(List<String> tool, long count, String... command)
            throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(tool);
        Map.of("-p", server.port(), "-c", clients, "-r", keys, "-n", count)
                .forEach((option, number) -> line.addAll(List.of(option, String.valueOf(number))));
        line.add("--csv");
        line.addAll(List.of(command));
        double before = server.cpuMicros();
        String output = run(new ProcessBuilder(line));
        double cpuMicros = (server.cpuMicros() - before) / count;
        // The columns are test, rps, avg, min, p50, p95, p99 and max, with latencies in milliseconds.
        String[] columns = output.strip().lines().toList().getLast().split("\",\"", -1);
        if (columns.length != 8) {
            throw new IOException("expected 8 columns from " + tool.getFirst() + ", but got: " + output.strip());
        }
        return new Sample(Double.parseDouble(columns[1]), Double.parseDouble(columns[6]), cpuMicros);
    }

    /** Repeats {@link #random} for about the time of a measurement. Uses the longest run's p99. */
    Sample timed(int pipelined, String... command) throws IOException, InterruptedException {
        List<Object> load = List.of(pipelined, List.of(command));
        double wanted = time.toNanos() / 1e9;
        double seconds = 0;
        double micros = 0;
        long calls = 0;
        long maxCount = 0;
        double p99Millis = 0;
        // redis-benchmark always sends full pipelines on all connections.
        long inFlight = (long) clients * pipelined;
        while (seconds < 0.9 * wanted) {
            long expected = (long) (rates.getOrDefault(load, 0.0) * (wanted - seconds));
            long count = Math.ceilDiv(Math.max(MIN_ROUND_TRIPS * pipelined, expected), inFlight) * inFlight;
            Sample run = random(count, pipelined, command);
            rates.put(load, run.callsPerSecond());
            seconds += count / run.callsPerSecond();
            micros += count * run.cpuMicros();
            calls += count;
            if (count > maxCount) {
                maxCount = count;
                p99Millis = run.p99Millis();
            }
        }
        return new Sample(calls / seconds, p99Millis, micros / calls);
    }

    /** Repeats an operation for the time of a measurement, on connections that are spread over the ports. */
    Sample repeat(int connections, List<Integer> ports, Consumer<Jedis> operation)
            throws IOException, InterruptedException {
        return new JedisClients(server, connections, ports).repeat(time, redis -> {
            operation.accept(redis);
            return 1;
        });
    }

    /** Repeats an operation of several commands on each connection to the first node. The p99 is per operation. */
    Sample repeat(int commands, Consumer<Jedis> operation) throws IOException, InterruptedException {
        return new JedisClients(server, clients, List.of(server.port())).repeat(time, redis -> {
            operation.accept(redis);
            return commands;
        });
    }

    /** Writes random keys through Murmur's Java client for the time of a measurement. The figures are per entry. */
    Sample put(int entriesPerRequest, IntFunction<String> keyOf, String value) throws IOException {
        try (MurmurClient client = ClusterOptions.connect(server.seeds())) {
            AsyncCache<String, String> cache =
                    client.cache("default", Codec.string(), Codec.string()).async();
            int maxRequests = Math.min(clients, MAX_ENTRIES_IN_FLIGHT / entriesPerRequest);
            Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
            long entries = 0;
            double before = server.cpuMicros();
            long start = System.nanoTime();
            while (System.nanoTime() - start < time.toNanos()) {
                Map<String, String> batch = Maps.toMap(
                        ThreadLocalRandom.current()
                                .ints(entriesPerRequest, 0, keys)
                                .mapToObj(keyOf)
                                .iterator(),
                        key -> value);
                inFlight.add(
                        entriesPerRequest == 1
                                ? cache.put(batch.keySet().iterator().next(), value)
                                : cache.putAll(batch)
                                        .thenAccept(result ->
                                                Verify.verify(result.failed().isEmpty(), "putAll failed: %s", result)));
                entries += batch.size();
                if (inFlight.size() == maxRequests) {
                    inFlight.remove().join();
                }
            }
            inFlight.forEach(CompletableFuture::join);
            return Sample.of(entries, System.nanoTime() - start, List.of(), server.cpuMicros() - before);
        }
    }

    /** Loads a script into the first node, and returns its SHA-1 digest. */
    String loadScript(String script) throws IOException, InterruptedException {
        return run(new ProcessBuilder("redis-cli", "-e", "-p", String.valueOf(server.port()), "SCRIPT", "LOAD", script))
                .strip();
    }

    /** Sends {@code count} commands of ASCII words over one connection with {@code redis-cli --pipe}. */
    Sample pipe(int count, IntFunction<List<String>> command) throws IOException, InterruptedException {
        Path commands = Files.createTempFile("murmur-bulk", ".resp");
        try {
            try (Writer out = Files.newBufferedWriter(commands)) {
                for (int number = 0; number < count; number++) {
                    List<String> words = command.apply(number);
                    out.write("*" + words.size() + "\r\n");
                    for (String word : words) {
                        out.write("$" + word.length() + "\r\n" + word + "\r\n");
                    }
                }
            }
            double before = server.cpuMicros();
            long start = System.nanoTime();
            run(new ProcessBuilder("redis-cli", "-p", String.valueOf(server.port()), "--pipe")
                    .redirectInput(commands.toFile()));
            return new Sample(count * 1e9 / (System.nanoTime() - start), 0, (server.cpuMicros() - before) / count);
        } finally {
            Files.delete(commands);
        }
    }

    /** Runs a Redis tool and returns its output. Throws if the tool fails, as it does after an error reply. */
    private String run(ProcessBuilder tool) throws IOException, InterruptedException {
        Process process = tool.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(tool.command().getFirst() + " failed on " + server.name() + ": "
                    + output.strip().lines().distinct().limit(5).toList());
        }
        return output;
    }
}
