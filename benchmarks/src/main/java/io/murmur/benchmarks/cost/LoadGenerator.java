package io.murmur.benchmarks.cost;

import java.util.EnumMap;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import redis.clients.jedis.Jedis;

/** Sends commands to a server and measures its CPU time and allocation. Every method throws after an error reply. */
final class LoadGenerator {
    /** Minimum number of round trips per run. The first run uses it to estimate the throughput. */
    private static final long MIN_ROUND_TRIPS = 2_000;

    private final Server server;
    private final int clients;
    private final int keys;
    private final Duration time;

    /** Further options of {@code redis-benchmark}. */
    private final List<String> options;

    /** The last measured throughput of each pipeline length and command. */
    private final Map<List<Object>, Double> rates = new HashMap<>();

    /**
     * Creates a generator.
     *
     * @param keys the range of the number that replaces each {@code __rand_int__} in a command
     * @param time the duration of a measurement that has no fixed number of commands
     */
    LoadGenerator(Server server, int clients, int keys, Duration time) {
        this(server, clients, keys, time, List.of());
    }

    private LoadGenerator(Server server, int clients, int keys, Duration time, List<String> options) {
        this.options = options;
        this.server = server;
        this.clients = clients;
        this.keys = keys;
        this.time = time;
    }

    /** Returns a generator with another number of connections and another range of random numbers. */
    LoadGenerator with(int connections, int range) {
        return new LoadGenerator(server, connections, range, time, options);
    }

    /** Returns a generator whose random numbers are below {@code limit}. */
    LoadGenerator withAtMostKeys(int limit) {
        return with(clients, Math.min(keys, limit));
    }

    /** Returns a generator whose {@link #random} and {@link #timed} commands use Murmur's level {@code ONE}. */
    LoadGenerator atLevelOne() {
        return new LoadGenerator(server, clients, keys, time, List.of("--user", "default?level=one", "-a", "none"));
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
        line.addAll(options);
        line.add("--csv");
        line.addAll(List.of(command));
        Meter meter = new Meter(server);
        String output = run(new ProcessBuilder(line));
        Sample sample = meter.stop(count, List.of());
        // The columns are test, rps, avg, min, p50, p95, p99 and max, with latencies in milliseconds.
        String[] columns = output.strip().lines().toList().getLast().split("\",\"", -1);
        if (columns.length != 8) {
            throw new IOException("expected 8 columns from " + tool.getFirst() + ", but got: " + output.strip());
        }
        return sample.withTiming(Double.parseDouble(columns[1]), Double.parseDouble(columns[6]));
    }

    /** Repeats {@link #random} for about the time of a measurement. Uses the longest run's p99. */
    Sample timed(int pipelined, String... command) throws IOException, InterruptedException {
        List<Object> load = List.of(pipelined, List.of(command));
        double wanted = time.toNanos() / 1e9;
        double seconds = 0;
        double micros = 0;
        Map<Counter, Double> counts = new EnumMap<>(Counter.class);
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
            run.counts().forEach((counter, each) -> counts.merge(counter, count * each, Double::sum));
            calls += count;
            if (count > maxCount) {
                maxCount = count;
                p99Millis = run.p99Millis();
            }
        }
        long allCalls = calls;
        counts.replaceAll((counter, total) -> total / allCalls);
        return new Sample(calls / seconds, p99Millis, micros / calls, counts);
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

    /** Sets random keys to random values for the time of a measurement. */
    Sample setRandom(int pipelined, int valueBytes, boolean isBySlot, boolean hasTtl)
            throws IOException, InterruptedException {
        return new RandomSets(clients, pipelined, keys, valueBytes, isBySlot && server.canOrderBySlot(), hasTtl)
                .measure(server, time);
    }

    Sample shareConnection(Supplier<String> values, boolean isBySlot) throws IOException, InterruptedException {
        return new SharedConnection(keys, values, isBySlot && server.canOrderBySlot()).measure(server, time);
    }

    /** Repeats a request of the Java client for the time of a measurement. The figures are per key. */
    Sample repeat(JavaClient client, JavaClient.Request request) throws IOException, InterruptedException {
        return client.measure(server, request, time);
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
                out.write(server.canOrderBySlot() ? "MURMUR ORDER SLOT\r\n" : "");
                for (int number = 0; number < count; number++) {
                    List<String> words = command.apply(number);
                    out.write("*" + words.size() + "\r\n");
                    for (String word : words) {
                        out.write("$" + word.length() + "\r\n" + word + "\r\n");
                    }
                }
            }
            Meter meter = new Meter(server);
            run(new ProcessBuilder("redis-cli", "-p", String.valueOf(server.port()), "--pipe")
                    .redirectInput(commands.toFile()));
            return meter.stop(count, List.of());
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
