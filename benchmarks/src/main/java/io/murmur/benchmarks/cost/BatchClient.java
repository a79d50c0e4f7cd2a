package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import io.murmur.benchmarks.common.Build;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Processes;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A process that repeats {@code putAll} and {@code getAll}, with the Java client of any build. */
final class BatchClient implements AutoCloseable {

    private static final int BATCH_KEYS = 1000;
    private static final int BATCHES = 100;

    private final Process process;

    /** Starts the process with the client of a build. */
    BatchClient(Build build, String seed) throws IOException {
        List<String> classPath = new ArrayList<>();
        if (!build.isCurrent()) {
            // The first of these jars that the build has refers to all its modules.
            classPath.add(build.home().resolve("cli/target/murmur-cli.jar").toString());
            classPath.add(build.home().resolve("node/target/murmur-node.jar").toString());
        }
        classPath.add(System.getProperty("java.class.path"));
        process = new ProcessBuilder(
                        Processes.JAVA,
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        String.join(File.pathSeparator, classPath),
                        BatchClient.class.getName(),
                        seed)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Runs the load for some time. The CPU time includes the client's. */
    Sample measure(Server nodes, Duration time) throws IOException {
        List<ProcessHandle> processes = new ArrayList<>(nodes.processes());
        processes.add(process.toHandle());
        Server all = new Server(nodes.name(), nodes.ports(), processes);
        double before = all.cpuMicros();
        long start = System.nanoTime();
        process.outputWriter().append(time.toNanos() + "\n").flush();
        // Other lines are log messages.
        String calls = process.inputReader()
                .lines()
                .filter(line -> line.matches("\\d+"))
                .findFirst()
                .orElseThrow(() -> new IOException("the Java client of " + nodes.name() + " has failed; see above"));
        return Sample.of(Long.parseLong(calls), System.nanoTime() - start, List.of(), all.cpuMicros() - before);
    }

    @Override
    public void close() {
        process.destroy();
    }

    /** Reads durations in nanoseconds, and prints how many batches it has written and read during each. */
    public static void main(String[] arguments) throws IOException {
        List<Map<String, byte[]>> batches = Stream.<Map<String, byte[]>>generate(HashMap::new)
                .limit(BATCHES)
                .toList();
        for (int key = 0; key < BATCHES * BATCH_KEYS; key++) {
            batches.get(key % BATCHES).put("batch:" + key, new byte[100]);
        }
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String line = in.readLine();
        try (MurmurClient client = MurmurClient.builder()
                .seed(arguments[0])
                .requestTimeout(Duration.ofSeconds(10))
                .build()) {
            Cache<String, byte[]> cache = client.cache("default", Codec.string(), Codec.bytes());
            int next = 0;
            for (; line != null; line = in.readLine()) {
                int first = next;
                for (long end = System.nanoTime() + Long.parseLong(line); System.nanoTime() - end < 0; next++) {
                    Map<String, byte[]> batch = batches.get(next % BATCHES);
                    Verify.verify(cache.putAll(batch).failed().isEmpty(), "putAll failed");
                    Verify.verify(cache.getAll(batch.keySet()).succeeded().size() == BATCH_KEYS, "getAll failed");
                }
                System.out.println(next - first);
            }
        }
    }
}
