package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.model.Invariants;
import io.murmur.model.Units;
import io.murmur.node.Node;
import io.murmur.node.StartCheck;
import io.murmur.node.config.ConfigurationException;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.memory.HeapSizer;
import io.murmur.node.memory.MachineMemory;
import io.murmur.node.memory.MappedFileReleaser;
import io.murmur.node.memory.MemoryPlan;
import io.murmur.spi.Fatal;
import io.murmur.spi.OperatorException;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur node}: runs a node until it is stopped. */
@Command(
        name = "node",
        sortOptions = false,
        description = "Run a node until SIGTERM, which stops it gracefully.",
        footer = {
            "",
            "Precedence: flags, environment (MURMUR_...), configuration file, defaults.",
            "Exit codes: 2 if a setting or file must be corrected; 1 or 3 if a restart may help.",
            "./murmur config lists every setting. Examples:",
            "",
            "  A standalone node, which no other can join:",
            "    ./murmur node --data /tmp/murmur",
            "  The first node of a new three-node cluster (start b and c similarly, then ring create):",
            "    ./murmur node --name a --port 7101 --http-port 8101 --resp-port 6379 --zone zone-a \\",
            "      --seed 127.0.0.1:7101 --seed 127.0.0.1:7102 --seed 127.0.0.1:7103 \\",
            "      --data /tmp/murmur/a",
            "  A fourth node that joins the cluster:",
            "    ./murmur node --name d --port 7104 --http-port 8104 --resp-port 6382 --zone zone-a \\",
            "      --seed 127.0.0.1:7101 --data /tmp/murmur/d"
        })
final class NodeCommand extends Subcommand {

    static final int FAILED_EXIT_CODE = 1;
    private static final int MISCONFIGURED_EXIT_CODE = 2;
    private static final int FATAL_EXIT_CODE = 3;

    @Mixin
    private NodeOptions options = new NodeOptions();

    @Option(
            names = "--stop-with-parent",
            description = "stop when standard input closes, for example when the parent process exits; until then, run"
                    + " the commands 'create', 'isolate' and 'reconnect', which 'murmur dev' sends")
    private boolean stopWithParent;

    @Override
    public Integer call() throws InterruptedException {
        NodeConfiguration configuration;
        Node node;
        // The heap must also be sized during the recovery.
        AtomicReference<StoreCounters> counters = new AtomicReference<>(new StoreCounters());
        try {
            configuration = options.read();
            System.setProperty("murmur.node", configuration.name());
            StartCheck.checkSettings(configuration, LoggerFactory.getLogger(Node.class)::warn);
            logMemory(configuration.memory());
            HeapSizer.start(configuration.shards(), () -> operationsOf(counters.get()));
            Fatal fatal = fatal();
            Invariants.setDefaultHandler(fatal::stop);
            node = Node.start(configuration, fatal);
        } catch (ConfigurationException | IOException e) {
            err().println("murmur node: " + e.getMessage());
            return exitCode(e, FAILED_EXIT_CODE);
        }
        counters.set(node.store().counters());
        MappedFileReleaser.start(() -> counters.get().get(StoreCounter.DELETED_TABLES));

        Runtime.getRuntime().addShutdownHook(new Thread(() -> close(node), "shutdown"));
        if (stopWithParent) {
            runParentCommands(node);
        } else {
            // Only a signal stops the node.
            new CountDownLatch(1).await();
        }
        return 0;
    }

    private static long operationsOf(StoreCounters counters) {
        return counters.get(StoreCounter.WRITES)
                + counters.get(StoreCounter.ROW_CACHE_HITS)
                + counters.get(StoreCounter.MEMTABLE_HITS)
                + counters.get(StoreCounter.SSTABLE_READS);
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

    /** Returns the exit code at which systemd does not restart the node if a restart cannot help, or else {@code otherwise}. */
    static int exitCode(Throwable cause, int otherwise) {
        return cause instanceof ConfigurationException || cause instanceof OperatorException
                ? MISCONFIGURED_EXIT_CODE
                : otherwise;
    }

    private static Fatal fatal() {
        Logger log = LoggerFactory.getLogger(Node.class);
        return (reason, cause) -> {
            log.error("fatal error, halting the node: {}", reason, cause);
            Runtime.getRuntime().halt(exitCode(cause, FATAL_EXIT_CODE));
        };
    }

    /** Closes the node from the shutdown hook. A clean shutdown after SIGTERM exits with the JVM's usual code, 143. */
    private static void close(Node node) {
        try {
            node.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(Node.class).warn("the node did not shut down cleanly", e);
            Runtime.getRuntime().halt(FAILED_EXIT_CODE);
        }
    }

    /** Runs the commands on standard input until it closes. Only the parent process can write to that pipe. */
    private static void runParentCommands(Node node) {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.equals("isolate") || line.equals("reconnect")) {
                    node.setIsolated(line.equals("isolate"));
                } else if (line.equals("create")) {
                    node.engine().requestFounding();
                }
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(Node.class).debug("standard input: {}", e.getMessage());
        }
    }
}
