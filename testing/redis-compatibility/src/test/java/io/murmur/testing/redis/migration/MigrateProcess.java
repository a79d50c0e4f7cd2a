package io.murmur.testing.redis.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.Main;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** A process that runs {@code murmur migrate}, and writes its output to a file. */
final class MigrateProcess implements AutoCloseable {

    private static final int MAX_REPORTED_CHARS = 3000;

    private final Process process;
    private final Path log;
    private final int metricsPort;
    private final Duration timeout;

    /**
     * Starts the command.
     *
     * @param metricsPort 0 for none
     * @param timeout the limit of each wait
     */
    MigrateProcess(List<String> arguments, int metricsPort, Path log, Duration timeout) throws IOException {
        List<String> command = new ArrayList<>(List.of("migrate"));
        command.addAll(arguments);
        if (metricsPort != 0) {
            command.addAll(List.of("--metrics-port", Integer.toString(metricsPort)));
        }
        this.process = Processes.start(
                NodeProcesses.java(LocalCluster.currentJvmFlags().toList(), Main.class, command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile()));
        this.log = log;
        this.metricsPort = metricsPort;
        this.timeout = timeout;
    }

    String output() {
        try {
            return Files.readString(log, ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for a condition, and fails as soon as the process has exited without it. */
    void await(String description, BooleanSupplier condition) {
        try {
            Await.until(description, timeout, () -> {
                boolean wasAlive = process.isAlive();
                boolean holds = condition.getAsBoolean();
                assertThat(holds || wasAlive)
                        .withFailMessage("the process exited before " + description)
                        .isTrue();
                return holds;
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + this, e);
        }
    }

    void awaitOutput(String text) {
        await("it prints '" + text + "'", () -> output().contains(text));
    }

    /** Waits until the process has exited with this status, and returns its output. */
    String awaitExit(int status) {
        await("it exits", () -> !process.isAlive());
        assertThat(process.exitValue()).as("the exit status; %s", this).isEqualTo(status);
        return output();
    }

    /** Returns the value of the metric {@code murmur_migration_NAME}. */
    double metric(String name) {
        String prefix = "murmur_migration_" + name + " ";
        try (InputStream in = URI.create("http://127.0.0.1:" + metricsPort + "/metrics")
                .toURL()
                .openStream()) {
            return new String(in.readAllBytes(), ISO_8859_1)
                    .lines()
                    .filter(line -> line.startsWith(prefix))
                    .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length())))
                    .findAny()
                    .orElseThrow();
        } catch (IOException e) {
            throw new AssertionError("cannot read the metrics; " + this, e);
        }
    }

    /** Asserts how many full copies this process has started. */
    void assertFullCopies(int expected) {
        assertThat(metric("full_copies_total")).as("full copies; %s", this).isEqualTo(expected);
    }

    /** Sends SIGKILL, and waits for the process to exit. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        kill();
    }

    @Override
    public String toString() {
        String output = output();
        return "the output in " + log.toAbsolutePath() + " ends with:\n"
                + output.substring(Math.max(0, output.length() - MAX_REPORTED_CHARS));
    }
}
