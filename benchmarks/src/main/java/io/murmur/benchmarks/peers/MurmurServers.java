package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.MemoryLimit;
import io.murmur.benchmarks.peers.Contender.Client;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.model.Consistency;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three Murmur nodes that fsync each write before they acknowledge it. */
final class MurmurServers implements Servers {

    private static final int NODES = 3;
    private static final String NAME = "murmur";

    /** Returns a contender for the Java client at each consistency level, and one for Lettuce at QUORUM. */
    static List<Contender> contenders() {
        Servers servers = new MurmurServers();
        Stream<Contender> javaClients = Stream.of(Consistency.QUORUM, Consistency.ONE, Consistency.ALL)
                .map(level -> {
                    String name = NAME + "-" + level.toString().toLowerCase(Locale.ROOT);
                    return new Contender(
                            name,
                            "reads and writes at " + level + "; replicas fsync before they acknowledge",
                            name,
                            servers,
                            (running, maxInFlight) -> Client.ofThisModule(
                                    "Murmur's native client", MurmurDriver.class, arguments(level, running)));
                });
        Contender lettuce = new Contender(
                NAME + "-lettuce",
                "as murmur-quorum, through the Redis port",
                NAME + "-quorum",
                servers,
                (running, maxInFlight) -> RedisDriver.client(
                        List.of("cluster", "user=default?level=quorum"), ((Nodes) running).clusterModeAddresses()));
        return Stream.concat(javaClients, Stream.of(lettuce)).toList();
    }

    private static List<String> arguments(Consistency level, Running running) {
        List<String> arguments = new ArrayList<>(List.of(level.toString()));
        arguments.addAll(running.addresses());
        return arguments;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Optional<String> setupProblem() {
        return Optional.empty();
    }

    @Override
    public boolean supportsIncrements() {
        return true;
    }

    @Override
    public Running start(Path folder, int basePort) throws IOException, InterruptedException {
        List<String> flags = List.of("--set", "shards=1", "--set", "caches=default:durability=fsync");
        LocalCluster cluster = new LocalCluster(folder, basePort, NODES, NODES, flags, List.of());
        cluster.checkPorts();
        cluster.prepareFolder();
        return start(cluster, "Murmur, three nodes with one shard each, durability fsync");
    }

    /** Starts a single node under a memory limit. It keeps any data that is in the directory. */
    static Running startOne(Path folder, int basePort, MemoryLimit limit) throws IOException, InterruptedException {
        LocalCluster.Hosts limited = new LocalCluster.Hosts() {
            @Override
            public String address(int node) {
                return "127.0.0.1";
            }

            @Override
            public List<String> run(int node, List<String> command) {
                return limit.wrap(command);
            }
        };
        // Cassandra has the same timeouts.
        List<String> flags = List.of("--set", "timeouts.read=10s", "--set", "timeouts.write=10s");
        LocalCluster cluster =
                new LocalCluster(folder, basePort, 1, 1, flags, List.of("-Xmx" + limit.heapBytes()), limited);
        cluster.checkPorts();
        return start(cluster, "Murmur, durability fsync");
    }

    private static Running start(LocalCluster cluster, String version) throws IOException, InterruptedException {
        cluster.startAndAwaitReady();
        return new Nodes(cluster, version);
    }

    private record Nodes(LocalCluster cluster, String version) implements Running {

        private <T> List<T> each(IntFunction<T> of) {
            return IntStream.range(0, cluster.size()).mapToObj(of).toList();
        }

        @Override
        public List<ProcessHandle> processes() {
            return each(node -> cluster.process(node).toHandle());
        }

        @Override
        public List<String> addresses() {
            return each(cluster::address);
        }

        List<String> clusterModeAddresses() {
            return each(node -> "127.0.0.1:" + cluster.clusterModePort(node));
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
