package io.murmur.cli;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.PortRanges;
import io.murmur.fixtures.Processes;
import io.murmur.node.config.ConfigurationReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * Runs a cluster of node processes for a test, and kills and pauses them. The nodes share a {@link ClassArchive}, and
 * listen on ports that no other test uses, even in another JVM.
 */
public class NodeProcesses extends LocalCluster {

    /** Options for a small JVM that starts quickly. */
    public static final List<String> SMALL_JVM = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");

    /** Makes requests cross event loops even on a machine with two cores. */
    private static final String SEVERAL_SHARDS = "shards=3";

    private final int founders;

    /** Runs while a fault is in effect. */
    public interface Action {
        void run() throws Exception;
    }

    /** Configures a cluster. */
    public static final class Builder {
        private final Path folder;
        private final int founders;
        private final List<String> settings =
                new ArrayList<>(List.of("storage.free-disk-floor=0", "founding-delay=0s", SEVERAL_SHARDS));
        private int newcomers;
        private OptionalInt basePort = OptionalInt.empty();
        private List<String> jvmOptions = SMALL_JVM;
        private Hosts hosts = node -> "127.0.0.1";
        private BiFunction<Integer, List<String>, List<String>> commandEditor = (node, command) -> command;

        private Builder(Path folder, int founders) {
            this.folder = folder;
            this.founders = founders;
        }

        /** Adds or overrides settings, each in the form {@code key=value}. */
        public Builder settings(String... more) {
            settings.addAll(List.of(more));
            return this;
        }

        /** Lets each node choose its number of shards, as in production. */
        public Builder defaultShards() {
            settings.remove(SEVERAL_SHARDS);
            return this;
        }

        /** Sets the number of additional nodes that the test may start later. */
        public Builder newcomers(int count) {
            newcomers = count;
            return this;
        }

        /** Uses ports that are already {@linkplain NodeProcesses#reservePorts reserved}. */
        public Builder basePort(int port) {
            basePort = OptionalInt.of(port);
            return this;
        }

        /** Replaces {@link NodeProcesses#SMALL_JVM}. The options override those that nodes inherit from this JVM. */
        public Builder jvmOptions(String... options) {
            jvmOptions = List.of(options);
            return this;
        }

        public Builder hosts(Hosts newHosts) {
            hosts = newHosts;
            return this;
        }

        /** Changes the command line at each start of a node. The editor receives the node's index and command. */
        public Builder command(BiFunction<Integer, List<String>, List<String>> editor) {
            commandEditor = editor;
            return this;
        }

        /** Returns the cluster without starting it. */
        public NodeProcesses build() {
            return new NodeProcesses(this);
        }

        /** Empties the folder, starts all founders concurrently, and waits until they are ready. */
        public NodeProcesses start() throws IOException, InterruptedException {
            NodeProcesses cluster = build();
            cluster.startEmpty();
            return cluster;
        }
    }

    private record EditingHosts(Hosts hosts, BiFunction<Integer, List<String>, List<String>> editor) implements Hosts {
        @Override
        public String address(int node) {
            return hosts.address(node);
        }

        @Override
        public String name(int node) {
            return hosts.name(node);
        }

        @Override
        public List<String> run(int node, List<String> command) {
            return ClassArchive.addTo(hosts.run(node, editor.apply(node, command)));
        }
    }

    protected NodeProcesses(Builder builder) {
        super(
                builder.folder,
                builder.basePort.orElseGet(() -> reservePorts(builder.founders + builder.newcomers)),
                builder.founders,
                builder.founders + builder.newcomers,
                builder.settings.stream().map(setting -> "--set=" + setting).toList(),
                builder.jvmOptions,
                new EditingHosts(builder.hosts, builder.commandEditor));
        founders = builder.founders;
    }

    /** Returns a builder for a cluster whose data and logs are in {@code folder}. */
    public static Builder builder(Path folder, int founders) {
        return new Builder(folder, founders);
    }

    /** Returns a ready cluster in {@code folder/cluster}. Each setting has the form {@code key=value}. */
    public static NodeProcesses started(Path folder, int nodes, String... settings)
            throws IOException, InterruptedException {
        return builder(folder.resolve("cluster"), nodes).settings(settings).start();
    }

    /** Returns a folder in {@code target} that no other JVM uses, for logs that should outlive the test. */
    public static Path folderOfThisJvm(String name) {
        return Path.of("target", name, String.valueOf(ProcessHandle.current().pid()));
    }

    /** Reserves all ports of a cluster, and returns its base port. */
    public static int reservePorts(int nodes) {
        return PortRanges.reserve(
                nodes,
                0,
                HTTP_OFFSET,
                RESP_OFFSET,
                RESP_OFFSET + ConfigurationReader.CLUSTER_MODE_PORT_OFFSET,
                RESP_OFFSET + ConfigurationReader.SENTINEL_PORT_OFFSET);
    }

    /** Returns the command for another JVM with this JVM's class path and the nodes' class archive. */
    public static ProcessBuilder java(List<String> jvmOptions, Class<?> main, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(Processes.JAVA));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(arguments);
        return new ProcessBuilder(ClassArchive.addTo(command));
    }

    /** Returns a new Java client with the default settings, and all founders as seeds. */
    public MurmurClient client() {
        MurmurClient.Builder builder = MurmurClient.builder();
        IntStream.range(0, founders).mapToObj(this::address).forEach(builder::seed);
        return builder.build();
    }

    /** Starts a stopped node with its data, and waits until it is ready. */
    public void restart(int node) throws IOException, InterruptedException {
        start(node);
        awaitReady(node);
    }

    /** Kills a node with SIGKILL, runs the action, and restarts the node even if the action fails. */
    public void whileKilled(int node, Action action) throws Exception {
        kill(node);
        try {
            action.run();
        } finally {
            restart(node);
        }
    }

    /** Pauses a node with SIGSTOP while the action runs. Its connections stay open, as in a network partition. */
    public void whilePaused(int node, Action action) throws Exception {
        whilePaused(process(node), action);
    }

    /** Pauses any process with SIGSTOP while the action runs. */
    public static void whilePaused(Process process, Action action) throws Exception {
        whilePaused(List.of(process), action);
    }

    private static void whilePaused(List<Process> processes, Action action) throws Exception {
        processes.forEach(process -> Processes.signal(process, "STOP"));
        try {
            action.run();
        } finally {
            processes.forEach(process -> Processes.signal(process, "CONT"));
        }
    }

    /** Pauses all founders while the action runs, and waits until they are ready again. */
    public void whileAllPaused(Action action) throws Exception {
        whilePaused(IntStream.range(0, founders).mapToObj(this::process).toList(), action);
        awaitReady();
    }

    /** Returns a node's port for Redis Sentinel clients. */
    public int sentinelPort(int node) {
        return respPort(node) + ConfigurationReader.SENTINEL_PORT_OFFSET;
    }
}
