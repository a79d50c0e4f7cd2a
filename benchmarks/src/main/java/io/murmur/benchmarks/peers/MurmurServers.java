package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.MemoryLimit;
import io.murmur.benchmarks.common.Revision;
import io.murmur.benchmarks.network.ZoneNetwork;
import io.murmur.benchmarks.peers.Contender.Client;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.model.Consistency;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three Murmur nodes of a build, which fsync each write before they acknowledge it. */
record MurmurServers(Build build) implements Servers {

    private static final int NODES = 3;
    private static final String NAME = "murmur";
    private static final String QUORUM = NAME + "-quorum";
    private static final String DURABILITY = "; replicas fsync before they acknowledge";

    /**
     * Returns a contender for the Java client at each consistency level, and for other clients at the default level.
     */
    static List<Contender> contenders() {
        MurmurServers servers = new MurmurServers(Build.current());
        String standalone = "as " + QUORUM + ", through the standalone Redis port of one node, in the client's zone";
        return List.of(
                servers.atDefaultLevel(QUORUM),
                servers.atLevel(Consistency.ONE),
                servers.atLevel(Consistency.ALL),
                new Contender(
                        NAME + "-lettuce",
                        "as " + QUORUM + ", through the Redis port",
                        QUORUM,
                        servers,
                        (running, _, _) -> RedisDriver.client(
                                List.of("cluster", "user=default?level=quorum"),
                                ((Nodes) running).clusterModeAddresses())),
                new Contender(
                        NAME + "-lettuce-standalone",
                        standalone,
                        QUORUM,
                        servers,
                        (running, _, zone) ->
                                RedisDriver.client(List.of("single"), List.of(((Nodes) running).redisAddress(zone)))),
                new Contender(
                        NAME + "-jedis",
                        standalone,
                        QUORUM,
                        servers,
                        (running, maxInFlight, zone) -> Client.ofThisModule(
                                "Jedis, with a connection pool",
                                JedisDriver.class,
                                List.of(((Nodes) running).redisAddress(zone), String.valueOf(maxInFlight)))),
                new Contender(
                        NAME + "-spring",
                        "as " + QUORUM + ", through Spring's @Cacheable and @CachePut",
                        QUORUM,
                        servers,
                        (running, _, zone) -> Client.ofThisModule(
                                "Murmur's Spring Boot starter",
                                SpringDriver.class,
                                seedsAndZone(running, zone).toList()),
                        true));
    }

    /** Returns the nodes and the Java client of another checkout. */
    static Contender baseline(Build build) {
        return new MurmurServers(build).atDefaultLevel(Build.BASELINE);
    }

    private Contender atDefaultLevel(String name) {
        String guarantees = "reads and writes at the default level, QUORUM" + DURABILITY;
        return new Contender(name, guarantees, QUORUM, this, javaClients(MurmurDriver.DEFAULT_LEVEL));
    }

    private Contender atLevel(Consistency level) {
        String name = NAME + "-" + level.toString().toLowerCase(Locale.ROOT);
        return new Contender(
                name, "reads and writes at " + level + DURABILITY, name, this, javaClients(level.toString()));
    }

    private Contender.ClientFactory javaClients(String level) {
        return (running, _, zone) -> new Client(
                "Murmur's native client",
                build.classPath(),
                List.of(),
                MurmurDriver.class.getName(),
                Stream.concat(Stream.of(level), seedsAndZone(running, zone)).toList());
    }

    private static Stream<String> seedsAndZone(Running running, OptionalInt zone) {
        return Stream.concat(
                Stream.of(String.join(",", running.addresses())), zone.stream().mapToObj(ClusterOptions::zoneName));
    }

    @Override
    public String name() {
        return build.isCurrent() ? NAME : build.name();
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
    public Running start(Path folder, int basePort, Placement placement) throws IOException, InterruptedException {
        if (!build.isCurrent()) {
            ClusterOptions.train(build.home());
        }
        List<String> flags = List.of("--set", "shards=1", "--set", "caches=default:durability=fsync");
        LocalCluster.Hosts launcher = ClusterOptions.launchedFrom(build.home(), List.of());
        ZoneNetwork zones = placement.zones();
        LocalCluster.Hosts hosts = zones == null ? launcher : ClusterOptions.inZones(zones.hosts(), launcher);
        LocalCluster cluster = new LocalCluster(folder, basePort, NODES, NODES, flags, List.of(), hosts);
        cluster.checkPorts();
        cluster.prepareFolder();
        return start(cluster, "Murmur, " + Revision.of(build) + ", three nodes with one shard each, durability fsync");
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
            return each(node -> cluster.host(node) + ":" + cluster.clusterModePort(node));
        }

        /** Returns the standalone Redis port of the zone's node, or of the first node if there are no zones. */
        String redisAddress(OptionalInt zone) {
            int node = zone.orElse(0);
            return cluster.host(node) + ":" + cluster.respPort(node);
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
