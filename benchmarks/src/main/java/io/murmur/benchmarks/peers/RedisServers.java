package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.Appending;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** One Redis, or a Redis Cluster of three masters with a replica each. */
record RedisServers(boolean isCluster, Appending appending) implements Servers {

    /** The client argument that makes each write wait for one replica. */
    private static final String ONE_REPLICA = "wait=1";

    static List<Contender> contenders() {
        return List.of(
                standalone(Appending.NO, "in memory alone", "murmur-one"),
                standalone(Appending.EVERYSEC, "in memory, synced once a second", "murmur-one"),
                standalone(Appending.ALWAYS, "synced by the only server", "murmur-quorum"),
                cluster(Appending.NO, false, "in the memory of the master", "murmur-one"),
                cluster(Appending.NO, true, "in the memory of the master and of its replica", "murmur-quorum"),
                cluster(Appending.ALWAYS, false, "synced by the master alone", "murmur-quorum"),
                cluster(Appending.ALWAYS, true, "synced by the master, and received by its replica", "murmur-quorum"));
    }

    private static Contender standalone(Appending appending, String acknowledged, String baseline) {
        Servers servers = new RedisServers(false, appending);
        return new Contender(
                servers.name(),
                "a write is " + acknowledged,
                baseline,
                servers,
                (running, maxInFlight) -> RedisDriver.client(List.of("single"), running.addresses()));
    }

    private static Contender cluster(Appending appending, boolean waits, String acknowledged, String baseline) {
        Servers servers = new RedisServers(true, appending);
        return new Contender(
                servers.name() + (waits ? "-wait" : ""),
                "a write is " + acknowledged + (waits ? " (WAIT 1)" : "") + "; reads go to the master",
                baseline,
                servers,
                (running, maxInFlight) -> RedisDriver.client(
                        waits ? List.of("cluster", ONE_REPLICA, "connections=" + maxInFlight) : List.of("cluster"),
                        running.addresses()));
    }

    @Override
    public String name() {
        return (isCluster ? "redis-cluster-" : "redis-")
                + (appending == Appending.NO ? "memory" : appending.name().toLowerCase(Locale.ROOT));
    }

    @Override
    public Optional<String> setupProblem() {
        return isOnPath("redis-server") && isOnPath("redis-cli")
                ? Optional.empty()
                : Optional.of("redis-server and redis-cli are not on the path; install Redis 7 or newer");
    }

    @Override
    public boolean supportsIncrements() {
        return true;
    }

    /** Uses free ports instead of those from {@code basePort}. */
    @Override
    public Running start(Path folder, int basePort) throws IOException {
        // This release stands for whichever redis-server is on the path.
        RedisDeployment.Builder builder = RedisDeployment.of(RedisRelease.REDIS_7_0, folder)
                .options(appending.options())
                // Restores Redis' default, so that the load causes no failover.
                .options("--cluster-node-timeout", "15000");
        RedisDeployment processes = isCluster ? builder.cluster(3, 1) : builder.standalone();
        String version = Processes.run("redis-server", "--version").strip() + ", "
                + (isCluster ? "three masters with a replica each, " : "")
                + appending.directive();
        return new Redis(processes, version);
    }

    private static boolean isOnPath(String program) {
        return Stream.of(Objects.requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }

    private record Redis(RedisDeployment servers, String version) implements Running {

        @Override
        public List<ProcessHandle> processes() {
            return servers.processes();
        }

        @Override
        public List<String> addresses() {
            return List.of("127.0.0.1:" + servers.ports().getFirst());
        }

        @Override
        public void close() {
            servers.close();
        }
    }
}
