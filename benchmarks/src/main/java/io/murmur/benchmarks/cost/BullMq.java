package io.murmur.benchmarks.cost;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Verify;
import com.google.common.io.Resources;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs BullMQ with the script {@code bullmq.js}. All servers and turns share one Node.js process, so that its JIT
 * compiler is warm. The process starts at the first use, and exits with this JVM. Not thread-safe.
 */
final class BullMq implements AutoCloseable {
    private static final Path LIBRARIES =
            Path.of(System.getProperty("user.home"), ".cache/murmur/job-queues/node/node_modules");
    private static final ObjectMapper JSON = new ObjectMapper();

    private @Nullable Process process;

    /** The script's reply to {@code add} and {@code drain}. */
    record Turn(long jobs, long nanos, List<Long> latencyNanos, List<String> errors) {}

    /** The script's reply to {@code close}: the queue's numbers of jobs. */
    record Counts(long waiting, long active, long completed, long failed) {}

    /** Fills a new queue, and then measures how fast one worker at each port completes all its jobs. */
    Sample drain(Server server, List<Integer> ports, String queue, int backlog)
            throws IOException, InterruptedException {
        call("open", Map.of("name", queue, "port", server.port(), "backlog", backlog, "workerPorts", ports));
        Meter meter = new Meter(server);
        Turn turn = JSON.readValue(call("drain", Map.of("backlog", backlog)), Turn.class);
        Sample sample = sample(turn, meter);
        Counts counts = closeQueue();
        Verify.verify(counts.equals(new Counts(0, 0, backlog, 0)), "draining %s jobs left %s", backlog, counts);
        return sample;
    }

    /** Measures how fast one producer adds jobs to a new queue, one after another. */
    Sample add(Server server, String queue, Duration time) throws IOException, InterruptedException {
        call("open", Map.of("name", queue, "port", server.port(), "backlog", 0, "workerPorts", List.of()));
        Meter meter = new Meter(server);
        Turn turn = JSON.readValue(call("add", Map.of("nanos", time.toNanos())), Turn.class);
        Sample sample = sample(turn, meter);
        long waiting = closeQueue().waiting();
        Verify.verify(
                waiting >= turn.jobs() && waiting <= turn.jobs() + turn.errors().size(),
                "%s jobs are waiting after %s were acknowledged and %s failed",
                waiting,
                turn.jobs(),
                turn.errors().size());
        return sample;
    }

    private static Sample sample(Turn turn, Meter meter) throws IOException, InterruptedException {
        Sample sample = meter.stop(turn.jobs(), turn.latencyNanos());
        return sample.withTiming(turn.jobs() * 1e9 / turn.nanos(), sample.p99Millis())
                .withErrors(turn.errors());
    }

    private Counts closeQueue() throws IOException {
        return JSON.readValue(call("close", Map.of()), Counts.class);
    }

    /** Calls a function of the script, and returns its result as JSON. */
    private String call(String function, Map<String, Object> arguments) throws IOException {
        if (process == null) {
            process = start();
        }
        BufferedWriter requests = process.outputWriter();
        requests.write(JSON.writeValueAsString(List.of(function, arguments)) + "\n");
        requests.flush();
        String reply = process.inputReader().readLine();
        if (reply == null) {
            throw new IOException("BullMQ exited during '" + function + "'; see its error above");
        }
        return reply;
    }

    private static Process start() throws IOException {
        if (!Files.isDirectory(LIBRARIES.resolve("bullmq"))) {
            throw new IOException("BullMQ is not in " + LIBRARIES + "; run testing/redis-compatibility/queues/install,"
                    + " or select other --rows");
        }
        String script = Resources.toString(Resources.getResource(BullMq.class, "bullmq.js"), StandardCharsets.UTF_8);
        ProcessBuilder node =
                new ProcessBuilder("node", "--eval", script).redirectError(ProcessBuilder.Redirect.INHERIT);
        node.environment().put("NODE_PATH", LIBRARIES.toString());
        return node.start();
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
