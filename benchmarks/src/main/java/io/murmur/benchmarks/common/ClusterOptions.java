package io.murmur.benchmarks.common;

import com.google.common.collect.Iterables;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.NetworkNamespaces;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisClientConfig;

/** Command-line options that configure and start the node processes of a benchmark. */
public final class ClusterOptions {

    /** The number of zones, to which the nodes are assigned in turn. */
    public static final int ZONES = 3;

    private static final int PORTS_PER_BUILD = 100;
    private static final Pattern NODES = Pattern.compile("nodes=([0-9]{1,2})");
    private static final JedisClientConfig REDIS_CLIENT = DefaultJedisClientConfig.builder()
            .serverDefaultProtocol()
            .timeoutMillis(60_000)
            .build();

    @Option(
            names = "--nodes",
            defaultValue = "3",
            description = "number of nodes, in three zones (default: ${DEFAULT-VALUE})")
    private int nodes;

    @Option(names = "--shards", description = "event loops per node (default: the node's default)")
    private @Nullable Integer shards;

    @Option(
            names = "--durability",
            paramLabel = "fsync|interval",
            defaultValue = "fsync",
            description = "fsync before each acknowledgement, or periodically (default: ${DEFAULT-VALUE})")
    private String durability = "fsync";

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "a setting for every node; repeatable; './murmur config' lists all")
    private List<String> settings = List.of();

    @Option(
            names = "--jvm-option",
            paramLabel = "OPTION",
            description = "a JVM option for the nodes of this build, but not of a baseline; repeatable")
    private List<String> jvmOptions = List.of();

    @Option(
            names = "--data",
            paramLabel = "FOLDER",
            defaultValue = ".murmur/bench",
            description = "data directory of the nodes; emptied first (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "bench");

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            defaultValue = "7201",
            description = "the first node's port; HTTP is 1000 higher (default: ${DEFAULT-VALUE})")
    private int basePort;

    /** The first ports of the builds other than the current one. */
    private final Map<Build, Integer> otherPorts = new HashMap<>();

    /** Starts the nodes with the launcher and waits until they are ready. They stop when this process exits. */
    public LocalCluster start() throws IOException, InterruptedException {
        return start(nodes, launchedFrom(Build.current().home(), jvmOptions));
    }

    /** Starts any number of nodes on the given hosts. */
    public LocalCluster start(int size, LocalCluster.Hosts hosts) throws IOException, InterruptedException {
        return start(size, hosts, data, basePort, List.of());
    }

    /** Starts the nodes of a build. Start the current build first, because that empties the data directory. */
    public LocalCluster start(Build build) throws IOException, InterruptedException {
        if (build.isCurrent()) {
            return start();
        }
        int size = nodes;
        List<String> overrides = new ArrayList<>();
        for (String setting : build.shape()) {
            Matcher count = NODES.matcher(setting);
            if (count.matches()) {
                size = Integer.parseInt(count.group(1));
            } else {
                overrides.add(setting);
            }
        }
        boolean isBaseline = build.shape().isEmpty();
        if (isBaseline) {
            train(build.home());
        }
        int nextPort = basePort + PORTS_PER_BUILD * (otherPorts.size() + 1);
        return start(
                size,
                launchedFrom(build.home(), isBaseline ? List.of() : jvmOptions),
                data.resolve(build.name().replaceAll("\\W", "-")),
                otherPorts.computeIfAbsent(build, _ -> nextPort),
                overrides);
    }

    /** Adds node settings that {@code --set} can override. */
    public void addDefaults(String... defaults) {
        settings = Stream.concat(Stream.of(defaults), settings.stream()).toList();
    }

    /** Creates the JVM archive of a checkout, unless it is up to date. */
    public static void train(Path home) throws IOException, InterruptedException {
        Process training = new ProcessBuilder(
                        home.resolve("murmur").toAbsolutePath().toString(), "train")
                .inheritIO()
                .start();
        if (training.waitFor() != 0) {
            throw new IOException("cannot train the build in " + home + "; run ./murmur train there");
        }
    }

    /** Returns the loopback host, on which the launcher of a checkout starts the nodes. */
    public static LocalCluster.Hosts launchedFrom(Path home, List<String> jvmOptions) {
        return new LocalCluster.Hosts() {
            @Override
            public String address(int node) {
                return "127.0.0.1";
            }

            @Override
            public List<String> run(int node, List<String> command) {
                String inherited = Objects.requireNonNullElse(System.getenv("MURMUR_JAVA_OPTIONS"), "");
                List<String> line = new ArrayList<>(List.of(
                        "env",
                        "MURMUR_JAVA_OPTIONS=" + inherited + " " + String.join(" ", jvmOptions),
                        home.resolve("murmur").toAbsolutePath().toString()));
                line.addAll(command.subList(command.indexOf("node"), command.size()));
                line.set(line.indexOf("--zone") + 1, zoneName(node % ZONES));
                return line;
            }
        };
    }

    /** Returns hosts that run the commands of a launcher in one network namespace for each zone. */
    public static LocalCluster.Hosts inZones(NetworkNamespaces zones, LocalCluster.Hosts launcher) {
        return new LocalCluster.Hosts() {
            @Override
            public String address(int node) {
                return zones.address(node % ZONES);
            }

            @Override
            public List<String> run(int node, List<String> command) {
                return zones.onHost(node % ZONES, launcher.run(node, command));
            }
        };
    }

    /** Returns the name of a zone, which is numbered from 0. */
    public static String zoneName(int zone) {
        return "zone-" + LocalCluster.name(zone);
    }

    private LocalCluster start(int size, LocalCluster.Hosts hosts, Path folder, int port, List<String> overrides)
            throws IOException, InterruptedException {
        if (size < 1 || (shards != null && shards < 1)) {
            throw new IOException("--nodes and --shards must be at least 1");
        }
        List<String> flags = new ArrayList<>(List.of("--set", "caches=default:durability=" + durability));
        if (shards != null) {
            flags.addAll(List.of("--set", "shards=" + shards));
        }
        Iterables.concat(settings, overrides).forEach(setting -> flags.addAll(List.of("--set", setting)));
        LocalCluster cluster = new LocalCluster(folder, port, size, size, flags, List.of(), hosts);

        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close, "stop-nodes"));
        cluster.startEmpty();
        return cluster;
    }

    /** Describes the cluster for a result page. */
    public String description() {
        return String.format(
                Locale.ROOT,
                "%d nodes with %s, durability %s%s",
                nodes,
                shards == null ? "the default number of shards" : shards + " shard(s)",
                durability,
                settings.isEmpty() ? "" : ", " + String.join(", ", settings));
    }

    public int nodes() {
        return nodes;
    }

    public int basePort() {
        return basePort;
    }

    public List<String> jvmOptions() {
        return jvmOptions;
    }

    /** Returns the data directory, which {@link #start()} empties. Other servers may use its subdirectories. */
    public Path data() {
        return data;
    }

    /** Connects to a local Redis port, with a timeout of one minute. */
    public static Jedis connectRedis(int port) {
        return connectRedis("127.0.0.1", port);
    }

    /** Connects to a host's Redis port, with a timeout of one minute. */
    public static Jedis connectRedis(String host, int port) {
        return new Jedis(host, port, REDIS_CLIENT);
    }

    public static MurmurClient connect(List<String> seeds) {
        MurmurClient.Builder builder =
                MurmurClient.builder().clientName("bench").requestTimeout(Duration.ofSeconds(10));
        seeds.forEach(builder::seed);
        return builder.build();
    }

    public static List<String> addresses(LocalCluster cluster) {
        List<String> addresses = new ArrayList<>();
        for (int node = 0; node < cluster.size(); node++) {
            addresses.add(cluster.address(node));
        }
        return addresses;
    }

    public static List<ProcessHandle> processes(LocalCluster cluster) {
        return IntStream.range(0, cluster.size())
                .mapToObj(node -> cluster.process(node).toHandle())
                .toList();
    }
}
