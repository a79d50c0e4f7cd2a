package io.murmur.benchmarks.common;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Runs local Redis servers, which stop when this process exits. */
public final class RedisProcesses implements AutoCloseable {

    private static final int CLUSTER_SIZE = 6;
    private static final int AWAIT_SECONDS = 180;
    private static final int POLL_MILLIS = 50;

    /** The persistence mode: no append-only file, or its {@code appendfsync} policy. */
    public enum Appending {
        NO,
        EVERYSEC,
        ALWAYS;

        private List<String> flags() {
            return this == NO
                    ? List.of("--appendonly", "no")
                    : List.of("--appendonly", "yes", "--appendfsync", name().toLowerCase(Locale.ROOT));
        }

        /** Returns the corresponding {@code redis.conf} directive. */
        public String directive() {
            return this == NO ? "appendonly no" : "appendfsync " + name().toLowerCase(Locale.ROOT);
        }
    }

    private final String program;
    private final Path folder;
    private final int port;
    private final List<Process> servers = new ArrayList<>();

    private RedisProcesses(String program, Path folder, int port) {
        this.program = program;
        this.folder = folder.toAbsolutePath();
        this.port = port;
    }

    public static boolean areInstalled() {
        return List.of("redis-server", "redis-cli").stream().allMatch(RedisProcesses::isOnPath);
    }

    private static boolean isOnPath(String program) {
        return Arrays.stream(
                        Objects.requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }

    /** Starts a standalone Redis server. */
    public static RedisProcesses one(Path folder, int port, Appending appending)
            throws IOException, InterruptedException {
        return one("redis-server", folder, port, appending);
    }

    /** Starts a standalone server from a Redis-compatible executable, such as {@code valkey-server}. */
    public static RedisProcesses one(String program, Path folder, int port, Appending appending)
            throws IOException, InterruptedException {
        RedisProcesses redis = new RedisProcesses(program, folder, port);
        try {
            redis.start(0, appending.flags());
            redis.await(0, "ping", "PONG");
        } catch (IOException | InterruptedException e) {
            redis.close();
            throw e;
        }
        return redis;
    }

    /** Starts a Redis Cluster of three masters with one replica each. */
    public static RedisProcesses cluster(Path folder, int port, Appending appending)
            throws IOException, InterruptedException {
        RedisProcesses redis = new RedisProcesses("redis-server", folder, port);
        try {
            redis.createCluster(appending);
        } catch (IOException | InterruptedException e) {
            redis.close();
            throw e;
        }
        return redis;
    }

    private void createCluster(Appending appending) throws IOException, InterruptedException {
        List<String> create = new ArrayList<>(List.of("redis-cli", "--cluster", "create"));
        for (int server = 0; server < CLUSTER_SIZE; server++) {
            List<String> flags = new ArrayList<>(appending.flags());
            flags.addAll(List.of("--cluster-enabled", "yes"));
            start(server, flags);
            create.add("127.0.0.1:" + (port + server));
        }
        for (int server = 0; server < CLUSTER_SIZE; server++) {
            await(server, "ping", "PONG");
        }
        create.addAll(List.of("--cluster-replicas", "1", "--cluster-yes"));
        String createOutput = output(create);
        for (int server = 0; server < CLUSTER_SIZE; server++) {
            await(server, "cluster info", "cluster_state:ok");
        }
        if (!createOutput.contains("All 16384 slots covered")) {
            throw new IOException("redis-cli could not create the cluster: " + createOutput.strip());
        }
        for (int server = CLUSTER_SIZE / 2; server < CLUSTER_SIZE; server++) {
            await(server, "info replication", "master_link_status:up");
        }
    }

    private void start(int server, List<String> flags) throws IOException {
        Path directory = Files.createDirectories(folder.resolve(String.valueOf(server)));
        List<String> command = new ArrayList<>(List.of(
                program,
                "--bind",
                "127.0.0.1",
                "--save",
                "",
                "--port",
                String.valueOf(port + server),
                "--dir",
                directory.toString()));
        command.addAll(flags);
        Process process = launch(new ProcessBuilder(command)
                .redirectOutput(directory.resolve("log").toFile()));
        servers.add(process);
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "stop-redis"));
    }

    private void await(int server, String request, String expected) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("redis-cli", "-p", String.valueOf(port + server)));
        command.addAll(List.of(request.split(" ")));
        long start = System.nanoTime();
        while (!output(command).contains(expected)) {
            if (!servers.get(server).isAlive() || System.nanoTime() - start > TimeUnit.SECONDS.toNanos(AWAIT_SECONDS)) {
                throw new IOException("Redis on port " + (port + server) + " did not report " + expected
                        + "; see its log in " + folder);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private static Process launch(ProcessBuilder builder) throws IOException {
        try {
            return builder.redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new IOException(
                    "cannot start " + builder.command().getFirst() + "; install it and put it on the PATH", e);
        }
    }

    /** Runs a command and returns its output. */
    public static String output(List<String> command) throws IOException, InterruptedException {
        Process process = launch(new ProcessBuilder(command));
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return printed;
    }

    /** Returns the port of the first server. */
    public int port() {
        return port;
    }

    public List<ProcessHandle> handles() {
        return servers.stream().map(Process::toHandle).toList();
    }

    @Override
    public void close() {
        servers.forEach(server -> server.destroyForcibly().onExit().join());
    }
}
