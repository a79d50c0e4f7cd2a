package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import com.google.common.collect.Maps;
import io.murmur.benchmarks.common.Build;
import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.SampleValues;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** A process that sends requests with the Java client of a build, because another client may be incompatible. */
final class JavaClient implements Closeable {

    /** A request, and its number of keys. */
    enum Request {
        PUT(1),
        /** Needs the key to exist. */
        GET(1),
        PUT_ALL(100),
        /** Needs the keys to exist. */
        GET_ALL(100),
        /** Writes and then reads one of 100 fixed groups of keys. */
        PUT_AND_GET_ALL(1_000);

        private final int keys;

        Request(int keys) {
            this.keys = keys;
        }
    }

    private static final int MAX_KEYS_IN_FLIGHT = 1_000;
    private static final int GROUPS = 100;

    private final Process process;

    /**
     * Starts the process, which connects at its first measurement.
     *
     * @param maxRequests the maximum number of requests in flight
     * @param keys the number of {@link RedisLoads#STRING} keys from which a request chooses at random
     */
    JavaClient(Build build, String seed, int maxRequests, int keys, int valueBytes) throws IOException {
        // The first of these jars that the build has refers to all its modules.
        process = new ProcessBuilder(
                        Processes.JAVA,
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        build.classPath(),
                        JavaClient.class.getName(),
                        seed,
                        String.valueOf(maxRequests),
                        String.valueOf(keys),
                        String.valueOf(valueBytes))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Repeats a request for some time. The figures are per key. */
    Sample measure(Server nodes, Request request, Duration time) throws IOException, InterruptedException {
        Meter meter = new Meter(nodes);
        return meter.stop(repeat(request, time) * request.keys, List.of());
    }

    /** Repeats a request for some time. The figures are per request, and the CPU time includes the client's. */
    Sample measureWithClient(Server nodes, Request request, Duration time) throws IOException, InterruptedException {
        List<ProcessHandle> processes = new ArrayList<>(nodes.processes());
        processes.add(process.toHandle());
        Meter meter = new Meter(new Server(nodes.name(), nodes.ports(), processes));
        return meter.stop(repeat(request, time), List.of());
    }

    private long repeat(Request request, Duration time) throws IOException {
        process.outputWriter().append(request + " " + time.toNanos() + "\n").flush();
        // Other lines are log messages.
        return Long.parseLong(process.inputReader()
                .lines()
                .filter(line -> line.matches("\\d+"))
                .findFirst()
                .orElseThrow(() -> new IOException("the Java client has failed; see above")));
    }

    @Override
    public void close() {
        process.destroy();
    }

    /** Reads lines with a request and a duration in nanoseconds, and prints how many requests it completed in each. */
    public static void main(String[] arguments) throws IOException {
        int maxRequests = Integer.parseInt(arguments[1]);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String line = in.readLine();
        if (line == null) {
            return;
        }
        try (MurmurClient client = MurmurClient.builder()
                .seed(arguments[0])
                .requestTimeout(Duration.ofSeconds(10))
                .build()) {
            Sender sender = new Sender(
                    client.cache("default", Codec.string(), Codec.bytes()).async(),
                    Integer.parseInt(arguments[2]),
                    Integer.parseInt(arguments[3]));
            for (; line != null; line = in.readLine()) {
                String[] words = line.split(" ", -1);
                System.out.println(sender.repeat(Request.valueOf(words[0]), maxRequests, Long.parseLong(words[1])));
            }
        }
    }

    private record Sender(AsyncCache<String, byte[]> cache, int keys, int valueBytes) {
        long repeat(Request request, int maxRequests, long nanos) {
            Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
            long sent = 0;
            for (long end = System.nanoTime() + nanos; System.nanoTime() - end < 0; sent++) {
                inFlight.add(send(request));
                if (inFlight.size() == Math.min(maxRequests, MAX_KEYS_IN_FLIGHT / request.keys)) {
                    inFlight.remove().join();
                }
            }
            inFlight.forEach(CompletableFuture::join);
            return sent;
        }

        private CompletableFuture<?> send(Request request) {
            return switch (request) {
                case PUT -> cache.put(randomKeys(1).getFirst(), randomValue());
                case GET ->
                    cache.get(randomKeys(1).getFirst())
                            .thenAccept(value -> Verify.verify(value.isPresent(), "get did not find a key"));
                case PUT_ALL -> putAll(randomKeys(request.keys));
                case GET_ALL -> getAll(randomKeys(request.keys));
                case PUT_AND_GET_ALL -> {
                    int first = ThreadLocalRandom.current().nextInt(GROUPS) * request.keys;
                    List<String> group = IntStream.range(first, first + request.keys)
                            .mapToObj(number -> "batch:" + number)
                            .toList();
                    yield putAll(group).thenCompose(done -> getAll(group));
                }
            };
        }

        private CompletableFuture<?> putAll(List<String> names) {
            return cache.putAll(Maps.toMap(names, name -> randomValue()))
                    .thenAccept(result -> Verify.verify(result.failed().isEmpty(), "putAll failed: %s", result));
        }

        private CompletableFuture<?> getAll(List<String> names) {
            return cache.getAll(names)
                    .thenAccept(result ->
                            Verify.verify(result.succeeded().size() == names.size(), "getAll failed: %s", result));
        }

        private List<String> randomKeys(int count) {
            Verify.verify(count <= keys, "--keys must be at least %s", count);
            return ThreadLocalRandom.current()
                    .ints(0, keys)
                    .distinct()
                    .limit(count)
                    .mapToObj(number -> RedisLoads.key(RedisLoads.STRING, number))
                    .toList();
        }

        private byte[] randomValue() {
            return SampleValues.incompressible(ThreadLocalRandom.current(), valueBytes);
        }
    }
}
