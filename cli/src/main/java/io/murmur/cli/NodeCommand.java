package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.cluster.Fatal;
import io.murmur.model.Invariants;
import io.murmur.model.Units;
import io.murmur.node.Node;
import io.murmur.node.config.ConfigurationException;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.memory.HeapSizer;
import io.murmur.node.memory.MachineMemory;
import io.murmur.node.memory.MappedFileReleaser;
import io.murmur.node.memory.MemoryPlan;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur node}: runs a node until it is stopped. */
@Command(
        name = "node",
        sortOptions = false,
        description = "Run a node until SIGTERM, which stops it gracefully.",
        footer = {
            "",
            "Precedence: flags, environment (MURMUR_...), configuration file, defaults.",
            "./murmur config lists every setting. Examples:",
            "",
            "  A single-node cluster:",
            "    ./murmur node --data /tmp/murmur",
            "  The first node of a new three-node cluster (start b and c similarly):",
            "    ./murmur node --name a --port 7101 --http-port 8101 --resp-port 6379 --zone zone-a \\",
            "      --seed 127.0.0.1:7101 --seed 127.0.0.1:7102 --seed 127.0.0.1:7103 \\",
            "      --data /tmp/murmur/a",
            "  A fourth node that joins the cluster:",
            "    ./murmur node --name d --port 7104 --http-port 8104 --resp-port 6382 --zone zone-a \\",
            "      --seed 127.0.0.1:7101 --data /tmp/murmur/d"
        })
final class NodeCommand extends Subcommand {

    private static final int FATAL_EXIT_CODE = 3;

    @Option(names = "--config", paramLabel = "FILE", description = "a YAML file of settings")
    private @Nullable Path file;

    @Option(names = "--name", paramLabel = "NAME", description = "this node's name")
    private @Nullable String name;

    @Option(names = "--data", paramLabel = "FOLDER", description = "this node's data directory")
    private @Nullable String data;

    @Option(names = "--host", paramLabel = "HOST", description = "the address to listen on")
    private @Nullable String host;

    @Option(names = "--port", paramLabel = "PORT", description = "the port for nodes and clients")
    private @Nullable String port;

    @Option(names = "--http-port", paramLabel = "PORT", description = "the HTTP port")
    private @Nullable String httpPort;

    @Option(names = "--resp-port", paramLabel = "PORT", description = "the port for Redis clients")
    private @Nullable String respPort;

    @Option(names = "--zone", paramLabel = "ZONE", description = "the availability zone")
    private @Nullable String zone;

    @Option(names = "--region", paramLabel = "REGION", description = "the region")
    private @Nullable String region;

    @Option(
            names = "--seed",
            paramLabel = "HOST:PORT",
            description = "seed node; repeatable. All nodes of a new cluster need the same seeds")
    private List<String> seeds = List.of();

    @Option(
            names = "--replace",
            paramLabel = "NODE",
            description = "name or id of the dead member that this node replaces")
    private @Nullable String replace;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "any setting; repeatable")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Option(
            names = "--stop-with-parent",
            description = "stop when standard input closes, for example when the parent process exits")
    private boolean stopWithParent;

    @Override
    public Integer call() throws InterruptedException {
        NodeConfiguration configuration;
        Node node;
        try {
            configuration = ConfigurationReader.read(file, System.getenv(), flags());
            System.setProperty("murmur.node", configuration.name());
            logMemory(configuration.memory());
            HeapSizer.start(configuration.shards());
            Fatal fatal = fatal();
            Invariants.setDefaultHandler(fatal::stop);
            node = Node.start(configuration, fatal);
        } catch (ConfigurationException | IOException e) {
            err().println("murmur node: " + e.getMessage());
            return 2;
        }
        MappedFileReleaser.start(() -> node.store().counters().get(StoreCounter.DELETED_TABLES));
        CountDownLatch stop = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> close(node), "shutdown"));
        if (stopWithParent) {
            Thread watcher = new Thread(() -> awaitEndOfInput(stop), "parent-watcher");
            watcher.setDaemon(true);
            watcher.start();
        }
        stop.await();
        return 0;
    }

    private static void logMemory(MemoryPlan plan) {
        Logger log = LoggerFactory.getLogger(Node.class);
        long neededBytes = MemoryPlan.memoryBytesFor(Runtime.getRuntime().maxMemory());
        long limitBytes = MachineMemory.detect().limitBytes();
        log.info(
                "memory: up to {}, with {} of heap and a row cache of {}",
                Units.bytes(neededBytes),
                Units.bytes(plan.heapBytes()),
                Units.bytes(plan.rowCacheBytes()));
        if (neededBytes > limitBytes) {
            log.warn(
                    "the node may be killed under load, because only {} of memory are available;"
                            + " provide more, or lower 'memory' or -Xmx",
                    Units.bytes(limitBytes));
        }
        if (plan.neededHeapBytes() > plan.heapBytes()) {
            log.warn(
                    "the node may need {} of heap under load; raise 'memory' or -Xmx,"
                            + " or lower 'shards' or 'storage.memtable-bytes'",
                    Units.bytes(plan.neededHeapBytes()));
        }
    }

    private Map<String, String> flags() {
        Map<String, String> flags = new LinkedHashMap<>(settings);
        put(flags, "name", name);
        put(flags, "data", data);
        put(flags, "host", host);
        put(flags, "port", port);
        put(flags, "http.port", httpPort);
        put(flags, "resp.port", respPort);
        put(flags, "zone", zone);
        put(flags, "region", region);
        put(flags, "seeds", seeds.isEmpty() ? null : String.join(",", seeds));
        put(flags, "replace", replace);
        return flags;
    }

    private static void put(Map<String, String> flags, String key, @Nullable String value) {
        if (value != null) {
            flags.put(key, value);
        }
    }

    private static Fatal fatal() {
        Logger log = LoggerFactory.getLogger(Node.class);
        return (reason, cause) -> {
            log.error("fatal error, halting the node: {}", reason, cause);
            Runtime.getRuntime().halt(FATAL_EXIT_CODE);
        };
    }

    /** Closes the node from the shutdown hook. A clean shutdown after SIGTERM exits with the JVM's usual code, 143. */
    private static void close(Node node) {
        try {
            node.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(Node.class).warn("the node did not shut down cleanly", e);
            Runtime.getRuntime().halt(1);
        }
    }

    private static void awaitEndOfInput(CountDownLatch stop) {
        try {
            while (System.in.read() >= 0) {
                // Discard input until EOF.
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(Node.class).debug("standard input: {}", e.getMessage());
        }
        stop.countDown();
    }
}
