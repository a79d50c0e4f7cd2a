package io.murmur.testing.redis;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/**
 * Runs the producers and workers of one job queue library, and reads their events. The script {@code queues/run}
 * describes the protocol. Not thread-safe.
 */
public final class JobDriver implements AutoCloseable {

    public static final String ENQUEUED = "enqueued";
    public static final String STARTED = "started";
    public static final String DONE = "done";

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int MAX_REPORTED_OUTPUT_CHARS = 4000;

    private final JobLibrary library;
    private final int concurrency;
    private final Duration lease;
    private final Path folder;
    private final InputStream events;
    private final ByteArrayOutputStream partialLine = new ByteArrayOutputStream();
    private final Map<String, Map<String, Integer>> countsByEvent =
            Map.of(ENQUEUED, new HashMap<>(), STARTED, new HashMap<>(), DONE, new HashMap<>());
    private final List<Process> processes = new ArrayList<>();

    public JobDriver(JobLibrary library, int concurrency, Duration lease) throws IOException {
        this.library = library;
        this.concurrency = concurrency;
        this.lease = lease;
        Path parent = Files.createDirectories(Path.of("target", "queues"));
        this.folder = Files.createTempDirectory(parent, library.driverName() + "-");
        this.events = Files.newInputStream(Files.createFile(folder.resolve("events")));
    }

    /** Starts a process that connects to one server, or in Sentinel mode to several. */
    public Process start(String role, List<Endpoint> servers) throws IOException {
        String script = Path.of("queues", "run").toAbsolutePath().toString();
        // Many interpreters that start together must not take the CPU from the nodes.
        ProcessBuilder builder = new ProcessBuilder("nice", "-n", "5", script, library.driverName(), role)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(folder.resolve("output").toFile()));
        Map<String, String> environment = builder.environment();
        environment.put(
                "PORTS",
                servers.stream().map(server -> String.valueOf(server.port())).collect(joining(",")));
        environment.put("CONCURRENCY", String.valueOf(concurrency));
        environment.put("LEASE_SECONDS", String.valueOf(lease.toMillis() / 1000.0));
        processes.add(builder.start());
        return processes.getLast();
    }

    /** Asks a producer to enqueue jobs, without waiting for the result. */
    public static void submit(Process producer, Duration delay, List<String> ids) throws IOException {
        producer.outputWriter()
                .append(delay.toSeconds() + " " + String.join(" ", ids) + "\n")
                .flush();
    }

    public void failOnce(String id) throws IOException {
        Files.createFile(folder.resolve(id + ".fail"));
    }

    /** Keeps a job running until it is {@linkplain #release released}. */
    public void hold(String id) throws IOException {
        Files.createFile(folder.resolve(id + ".hold"));
    }

    public void release(String id) throws IOException {
        Files.delete(folder.resolve(id + ".hold"));
    }

    /** Returns how often an event has occurred so far, by job. */
    public Map<String, Integer> counts(String event) {
        try {
            for (byte next : events.readAllBytes()) {
                if (next == '\n') {
                    String[] fields =
                            partialLine.toString(StandardCharsets.UTF_8).split(" ", 2);
                    Objects.requireNonNull(countsByEvent.get(fields[0])).merge(fields[1], 1, Integer::sum);
                    partialLine.reset();
                } else {
                    partialLine.write(next);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Objects.requireNonNull(countsByEvent.get(event));
    }

    public void await(String event, List<String> ids) throws IOException {
        await(ids + " " + event, () -> counts(event).keySet().containsAll(ids));
    }

    /** Waits until an event has occurred for a number of distinct jobs. Fails only if progress stops. */
    void awaitCount(String event, int jobs) throws IOException {
        for (int count = counts(event).size();
                count < jobs;
                count = counts(event).size()) {
            int previous = count;
            await(
                    "more than " + count + " of " + jobs + " jobs " + event,
                    () -> counts(event).size() > previous);
        }
    }

    void await(String description, BooleanSupplier condition) throws IOException {
        try {
            Await.until(description, TIMEOUT, () -> {
                assertThat(processes).noneMatch(JobDriver::hasFailed);
                return condition.getAsBoolean();
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + output(), e);
        }
    }

    private static boolean hasFailed(Process process) {
        return !process.isAlive() && process.exitValue() != 0;
    }

    void awaitSuccess(Process process) throws IOException {
        await("the process exits", () -> !process.isAlive());
        assertThat(process.exitValue()).as(output()).isZero();
    }

    private String output() throws IOException {
        String output = Files.readString(folder.resolve("output"), StandardCharsets.ISO_8859_1);
        return "output in " + folder + ":\n"
                + output.substring(Math.max(0, output.length() - MAX_REPORTED_OUTPUT_CHARS));
    }

    /** Sends SIGKILL to a process and its descendants. */
    void kill(Process process) {
        processes.remove(process);
        List<ProcessHandle> descendants = process.descendants().toList();
        process.destroyForcibly().onExit().join();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    @Override
    public void close() throws IOException {
        processes.stream().filter(Process::isAlive).toList().forEach(this::kill);
        events.close();
    }
}
