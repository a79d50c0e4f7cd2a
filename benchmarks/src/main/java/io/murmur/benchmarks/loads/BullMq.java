package io.murmur.benchmarks.loads;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Verify;
import com.google.common.io.Resources;
import com.google.common.math.Quantiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs BullMQ with the script {@code bullmq.js}, and gives each turn a new queue. The Node.js process exits with this
 * JVM. Not thread-safe.
 */
final class BullMq implements Closeable {
    private static final Path LIBRARIES =
            Path.of(System.getProperty("user.home"), ".cache/murmur/job-queues/node/node_modules");
    private static final ObjectMapper JSON = new ObjectMapper();

    /** The script's reply to {@code add} and {@code drain}. */
    record Jobs(long jobs, long nanos, List<Long> latencyNanos, List<String> errors) {}

    /** The script's reply to {@code close}: the queue's numbers of jobs. */
    record Counts(long waiting, long active, long completed, long failed) {}

    private final List<Integer> ports;
    private final Process process;
    private int queues;
    private long lastJobs;

    BullMq(List<Integer> ports) throws IOException {
        if (!Files.isDirectory(LIBRARIES.resolve("bullmq"))) {
            throw new IOException("BullMQ is not in " + LIBRARIES + "; run testing/redis-compatibility/queues/install,"
                    + " or select other --rows");
        }
        String script = Resources.toString(Resources.getResource(BullMq.class, "bullmq.js"), UTF_8);
        ProcessBuilder node =
                new ProcessBuilder("node", "--eval", script).redirectError(ProcessBuilder.Redirect.INHERIT);
        node.environment().put("NODE_PATH", LIBRARIES.toString());
        this.ports = ports;
        this.process = node.start();
    }

    /** Returns a load in which one worker at each port completes a backlog, however long that takes. */
    Load drain(int backlog) {
        Load load = _ -> run("drain", Map.of("backlog", backlog));
        return load.preparedBy(() -> open(backlog, ports)).checkedBy(() -> closeQueue(new Counts(0, 0, backlog, 0)));
    }

    /** Returns a load in which one producer adds jobs, one after another. */
    Load add() {
        Load load = time -> run("add", Map.of("nanos", time.toNanos()));
        return load.preparedBy(() -> open(0, List.of())).checkedBy(() -> closeQueue(new Counts(lastJobs, 0, 0, 0)));
    }

    private void open(int backlog, List<Integer> workerPorts) throws IOException {
        queues++;
        call(
                "open",
                Map.of(
                        "name",
                        "queue" + queues,
                        "port",
                        ports.getFirst(),
                        "backlog",
                        backlog,
                        "workerPorts",
                        workerPorts));
    }

    private Outcome run(String function, Map<String, Object> arguments) throws IOException {
        Jobs turn = JSON.readValue(call(function, arguments), Jobs.class);
        Verify.verify(turn.errors().isEmpty(), "BullMQ has received errors: %s", turn.errors());
        lastJobs = turn.jobs();
        double p99Nanos = turn.latencyNanos().isEmpty()
                ? 0
                : Quantiles.percentiles().index(99).compute(turn.latencyNanos());
        return new Outcome(turn.jobs(), turn.nanos(), p99Nanos / 1e6);
    }

    private void closeQueue(Counts expected) throws IOException {
        Counts counts = JSON.readValue(call("close", Map.of()), Counts.class);
        Verify.verify(counts.equals(expected), "the queue has %s instead of %s", counts, expected);
    }

    /** Calls a function of the script, and returns its result as JSON. */
    private String call(String function, Map<String, Object> arguments) throws IOException {
        process.outputWriter()
                .append(JSON.writeValueAsString(List.of(function, arguments)) + "\n")
                .flush();
        String reply = process.inputReader().readLine();
        if (reply == null) {
            throw new IOException("BullMQ exited during '" + function + "'; see its error above");
        }
        return reply;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
