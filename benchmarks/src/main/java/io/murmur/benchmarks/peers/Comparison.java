package io.murmur.benchmarks.peers;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.benchmarks.peers.ClientProcess.Window;
import io.murmur.benchmarks.peers.LoadSpec.DataSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one round, which measures contenders alternately (A B A B) on one data set.
 *
 * <p>All servers and clients keep running while idle, because SIGSTOP would break up their clusters. Even an idle JVM
 * uses some CPU, so by default a round has only two contenders.
 */
final class Comparison {

    private static final int PORTS_PER_CLUSTER = 100;
    private static final int FILL_IN_FLIGHT = 64;
    private static final int FILL_ATTEMPTS = 3;
    private static final Duration FILL_TIMEOUT = Duration.ofMinutes(30);
    private static final Duration DRAIN_TIMEOUT = Duration.ofMinutes(2);

    private final Settings settings;
    private final Consumer<String> progress;
    private final Consumer<PeerMeasurement> results;

    /**
     * The settings of a round.
     *
     * @param turns the number of measurements per contender and load
     * @param firstWarmupSeconds the JIT warm-up per data set, repeated before increments
     * @param warmupSeconds the unmeasured load before each measurement
     * @param restSeconds the pause before each measurement, in which other servers finish background work
     */
    record Settings(
            Path data,
            int basePort,
            int turns,
            int firstWarmupSeconds,
            int warmupSeconds,
            int seconds,
            int restSeconds) {

        /** Estimates the duration of a round, excluding server startup and data loading. */
        long seconds(int contenders, List<LoadSpec> loads) {
            long warmups = 1 + loads.stream().filter(LoadSpec::isIncrement).count();
            long turn = (long) restSeconds + warmupSeconds + seconds;
            return contenders * (warmups * (firstWarmupSeconds + 1) + turn * turns * loads.size());
        }
    }

    Comparison(Settings settings, Consumer<String> progress, Consumer<PeerMeasurement> results) {
        this.settings = settings;
        this.progress = progress;
        this.results = results;
    }

    /** A contender with its running servers and client. */
    private record Side(Contender contender, Servers.Running servers, ClientProcess client) {}

    /** Measures the loads, which must share one data set. Returns the software versions by contender name. */
    Map<String, String> run(int round, List<Contender> contenders, List<LoadSpec> loads)
            throws IOException, InterruptedException {
        Path folder = Files.createDirectories(settings.data.resolve("round-" + round));
        Map<String, Servers.Running> running = new LinkedHashMap<>();
        List<Side> sides = new ArrayList<>();
        Map<String, String> versions = new LinkedHashMap<>();
        int maxInFlight = Math.max(
                FILL_IN_FLIGHT,
                loads.stream().mapToInt(LoadSpec::inFlight).max().orElse(1));
        try {
            for (Contender contender : contenders) {
                String name = contender.servers().name();
                boolean isNew = !running.containsKey(name);
                if (isNew) {
                    int port = settings.basePort + PORTS_PER_CLUSTER * running.size();
                    running.put(name, contender.servers().start(Files.createDirectories(folder.resolve(name)), port));
                }
                Servers.Running servers = Objects.requireNonNull(running.get(name));
                Contender.Client client = contender.factory().client(servers, maxInFlight);
                versions.put(contender.name(), servers.version() + "; " + client.software());
                Side side = new Side(
                        contender,
                        servers,
                        ClientProcess.start(client, folder.resolve(contender.name() + "-client.log")));
                sides.add(side);
                if (isNew) {
                    fill(side, loads.get(0).data());
                }
            }
            for (Side side : sides) {
                warmUp(side, loads.get(0));
            }
            for (LoadSpec load : loads) {
                List<Side> participants = new ArrayList<>(sides);
                if (load.isIncrement()) {
                    participants.removeIf(side -> !side.contender.servers().supportsIncrements());
                    for (Side side : participants) {
                        warmUp(side, load);
                    }
                }
                for (int turn = 1; turn <= settings.turns; turn++) {
                    for (Side side : participants) {
                        results.accept(turn(round, side, load, turn));
                    }
                }
            }
        } finally {
            sides.forEach(side -> side.client.close());
            running.values().forEach(Servers.Running::close);
        }
        BenchmarkDirectory.delete(folder);
        return versions;
    }

    /** Loads the data set. Retries after errors, because servers that have just started may time out. */
    private void fill(Side side, DataSet data) throws IOException, InterruptedException {
        String failures = "";
        for (int attempt = 0; attempt < FILL_ATTEMPTS; attempt++) {
            JsonNode reply = side.client.execute(
                    "fill " + data.settings() + " inFlight=" + FILL_IN_FLIGHT, FILL_TIMEOUT, Window.IGNORED);
            boolean isFull = reply.path("errors").asLong() == 0;
            progress.accept(String.format(
                    Locale.ROOT,
                    "%s %-26s %s in %.1f s%s",
                    isFull ? "filled   " : "not full ",
                    side.contender.name(),
                    data.label(),
                    reply.path("seconds").asDouble(),
                    isFull ? "" : ": " + reply.path("errorKinds")));
            if (isFull) {
                return;
            }
            failures = ": " + reply.path("errorKinds");
        }
        throw new IOException(side.contender.name() + " could not be filled" + failures);
    }

    /** Warms up the JIT with increments if the given load uses them, and otherwise with both reads and writes. */
    private void warmUp(Side side, LoadSpec load) throws IOException, InterruptedException {
        LoadSpec mixed =
                load.isIncrement() ? load : new LoadSpec(load.data(), 0.5, load.distribution(), load.inFlight());
        side.client.execute(
                mixed.runCommand(0, settings.firstWarmupSeconds, 1),
                DRAIN_TIMEOUT.plusSeconds(settings.firstWarmupSeconds),
                Window.IGNORED);
    }

    private PeerMeasurement turn(int round, Side side, LoadSpec load, int number)
            throws IOException, InterruptedException {
        TimeUnit.SECONDS.sleep(settings.restSeconds);
        try (ServerUsage usage = new ServerUsage(side.servers.processes())) {
            Measured measured = new Measured(usage);
            JsonNode reply = side.client.execute(
                    load.runCommand(number, settings.warmupSeconds, settings.seconds),
                    DRAIN_TIMEOUT.plusSeconds(settings.warmupSeconds + settings.seconds),
                    measured);
            return new PeerMeasurement(
                    round, side.contender.name(), load, number, reply, measured.used(), usage.residentBytes());
        }
    }

    /** Records the servers' resource usage during the measurement window. */
    private static final class Measured implements Window {
        private final ServerUsage usage;
        private ServerUsage.@Nullable Usage before;
        private ServerUsage.@Nullable Usage after;

        Measured(ServerUsage usage) {
            this.usage = usage;
        }

        @Override
        public void onStart() {
            before = usage.read();
        }

        @Override
        public void onEnd() {
            after = usage.read();
        }

        ServerUsage.Usage used() throws IOException {
            if (before == null || after == null) {
                throw new IOException("the client did not report its measurement window");
            }
            return after.minus(before);
        }
    }
}
