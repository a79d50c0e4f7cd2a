package io.murmur.benchmarks.features;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.benchmarks.loads.Endpoints;
import io.murmur.benchmarks.loads.LoadDriver;
import io.murmur.benchmarks.loads.LoadDriver.Reply;
import io.murmur.benchmarks.loads.LoadDriver.Request;
import io.murmur.benchmarks.loads.LoadDriver.Step;
import io.murmur.fixtures.Processes;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A server, and the {@link LoadDriver} process that sends loads to it. */
final class Contender implements Closeable {
    static final String VALKEY = "Valkey";
    static final String HAZELCAST = "Hazelcast";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Server server;
    private final Process driver;

    /** Starts the driver with the arguments of a {@code java} command. */
    Contender(Server server, Endpoints endpoints, List<String> javaArguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Processes.JAVA, "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        command.addAll(javaArguments);
        this.server = server;
        this.driver = Processes.start(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT));
        send(endpoints);
    }

    Server server() {
        return server;
    }

    /** Runs one turn, unless the server lacks the feature or an earlier turn has failed. */
    void takeTurn(Line line, Duration time, boolean isWarmUp) throws IOException, InterruptedException {
        if (line.hasEnded(server.name()) || ask(Step.PREPARE, line, time) == null) {
            return;
        }
        Meter meter = new Meter(server);
        Reply run = ask(Step.RUN, line, time);
        if (run != null) {
            Sample sample = meter.stop(Objects.requireNonNull(run.outcome()));
            if (ask(Step.CHECK, line, time) != null && !isWarmUp) {
                line.add(server.name(), sample);
            }
        }
    }

    /** Returns the reply if the step has succeeded. Otherwise records the reason in the line, and returns null. */
    private @Nullable Reply ask(Step step, Line line, Duration time) throws IOException {
        send(new Request(step, line.row().name(), line.size(), time.toNanos()));
        // The JVM itself may print to the standard output too.
        String json = driver.inputReader()
                .lines()
                .filter(text -> text.startsWith("{"))
                .findFirst()
                .orElseThrow(() -> new IOException("the client of " + server.name() + " has exited; see above"));
        Reply reply = JSON.readValue(json, Reply.class);
        String failure = reply.failure();
        if (!reply.offered()) {
            line.skip(server.name());
        } else if (failure != null) {
            line.fail(server.name(), failure);
        }
        return line.hasEnded(server.name()) ? null : reply;
    }

    private void send(Object message) throws IOException {
        driver.outputWriter().append(JSON.writeValueAsString(message) + "\n").flush();
    }

    @Override
    public void close() {
        Processes.kill(driver);
    }
}
