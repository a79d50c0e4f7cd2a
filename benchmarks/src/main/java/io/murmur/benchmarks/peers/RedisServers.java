package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.common.RedisProcesses.Appending;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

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
        return RedisProcesses.areInstalled()
                ? Optional.empty()
                : Optional.of("redis-server and redis-cli are not on the path; install Redis 7 or newer");
    }

    @Override
    public boolean supportsIncrements() {
        return true;
    }

    @Override
    public Running start(Path folder, int basePort) throws IOException, InterruptedException {
        RedisProcesses processes = isCluster
                ? RedisProcesses.cluster(folder, basePort, appending)
                : RedisProcesses.one(folder, basePort, appending);
        String version =
                RedisProcesses.output(List.of("redis-server", "--version")).strip() + ", "
                        + (isCluster ? "three masters with a replica each, " : "")
                        + appending.directive();
        return new Redis(processes, version);
    }

    private record Redis(RedisProcesses servers, String version) implements Running {

        @Override
        public List<ProcessHandle> processes() {
            return servers.handles();
        }

        @Override
        public List<String> addresses() {
            return List.of("127.0.0.1:" + servers.port());
        }

        @Override
        public void close() {
            servers.close();
        }
    }
}
