package io.murmur.benchmarks;

import io.murmur.benchmarks.RedisLoads.Server;
import io.murmur.benchmarks.RedisLoads.Turn;
import io.murmur.benchmarks.RedisProcesses.Appending;
import io.murmur.benchmarks.driver.JsonLine;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Redis's own benchmark against Murmur's port for Redis clients and against Redis, in turns on the same machine. */
@Command(
        name = "redis",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "GET at level ONE on three nodes against one Redis that keeps nothing on disk, without and with -P 16; SET at QUORUM on three nodes"
                    + " against a Redis Cluster of three masters and three replicas with appendfsync always.",
            "Each pair runs in turns, ours and theirs: three that do not count, then three that do; the servers of the pair are all up, and only"
                    + " one side is asked.",
            "Needs redis-server, redis-cli and redis-benchmark on the path."
        })
final class RedisComparison implements Callable<Integer> {

    private static final int TURNS = 3;

    /** Turns that do not count, before the first that does: three JVMs on few processors compile for a million writes. */
    private static final int WARM_UP_TURNS = 3;

    private static final int PEER_OFFSET = 4000;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--clients", defaultValue = "64", description = "connections (default: ${DEFAULT-VALUE})")
    private int clients;

    @Option(names = "--value-bytes", defaultValue = "100", description = "of each value (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(names = "--keys", defaultValue = "100000", description = "different keys (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(
            names = "--calls",
            defaultValue = "400000",
            description =
                    "in each turn of GET and SET without -P; GET with -P 16 makes four times as many (default: ${DEFAULT-VALUE})")
    private long calls;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                Locale.ROOT,
                "machine   %s%nversions  %s; %s%nload      %d connections, values of %d bytes, %,d keys%n%n",
                Machine.here(),
                RedisProcesses.output(List.of("redis-server", "--version")).strip(),
                RedisProcesses.output(List.of("redis-benchmark", "--version")).strip(),
                clients,
                valueBytes,
                keys);
        out.printf(
                Locale.ROOT,
                "%-22s %-22s %14s %9s %9s %12s%n",
                "",
                "",
                "operations/s",
                "p50 ms",
                "p99 ms",
                "server us/op");
        out.flush();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("benchmark", "redis");
        facts.put("clients", clients);
        facts.put("valueBytes", valueBytes);
        facts.put("keys", keys);
        try (LocalCluster nodes = cluster.start()) {
            // The benchmark has words for a user only, so the level is said in the user's name.
            Server one = Server.of("three nodes", nodes, "--user", "default?level=one", "-a", "none");
            Server quorum =
                    Server.of("three nodes", nodes, "--user", "default?level=quorum", "-a", "none", "--cluster");
            try (RedisProcesses redis =
                    RedisProcesses.one(cluster.data.resolve("redis"), peerPort(nodes), Appending.NO)) {
                Server theirs = Server.of("one Redis", redis);
                loads().fill(one);
                loads().fill(theirs);
                compare("GET at ONE", one, theirs, "get", 1, facts, out);
                compare("GET at ONE, -P 16", one, theirs, "get", 16, facts, out);
            }
            try (RedisProcesses redis =
                    RedisProcesses.cluster(cluster.data.resolve("redis-cluster"), peerPort(nodes), Appending.ALWAYS)) {
                Server theirs = Server.of("Redis Cluster 3 + 3", redis, "--cluster");
                compare("SET at QUORUM", quorum, theirs, "set", 1, facts, out);
            }
        }
        out.println(JsonLine.of(facts));
        out.flush();
        return 0;
    }

    private static int peerPort(LocalCluster nodes) {
        return nodes.port(0) + PEER_OFFSET;
    }

    private RedisLoads loads() {
        return new RedisLoads(clients, valueBytes, keys);
    }

    private void compare(
            String what,
            Server ours,
            Server theirs,
            String command,
            int pipelined,
            Map<String, Object> facts,
            PrintWriter out)
            throws IOException, InterruptedException {
        String peer = theirs.name();
        long count = pipelined > 1 ? 4 * calls : calls;
        for (int turn = 0; turn < WARM_UP_TURNS; turn++) {
            loads().calls(count, ours, command, pipelined);
            loads().calls(count, theirs, command, pipelined);
        }
        List<Turn> own = new ArrayList<>();
        List<Turn> other = new ArrayList<>();
        for (int turn = 0; turn < TURNS; turn++) {
            own.add(show(what, "three nodes", loads().calls(count, ours, command, pipelined), null, out));
            other.add(show("", peer, loads().calls(count, theirs, command, pipelined), null, out));
        }
        Turn a = Turn.median(own);
        Turn b = Turn.median(other);
        double ratio = a.callsPerSecond() / b.callsPerSecond();
        show("", "median, three nodes", a, ratio, out);
        show("", "median, " + peer, b, null, out);
        facts.put(what + ": operationsPerSecond", a.callsPerSecond());
        facts.put(what + ": cpuMicros", a.cpuMicros());
        facts.put(what + ": " + peer + " operationsPerSecond", b.callsPerSecond());
        facts.put(what + ": " + peer + " cpuMicros", b.cpuMicros());
        facts.put(what + ": ratio", ratio);
    }

    private static Turn show(String what, String whom, Turn turn, @Nullable Double ratio, PrintWriter out) {
        out.printf(
                Locale.ROOT,
                "%-22s %-22s %,14.0f %9.2f %9.2f %12.1f%s%n",
                what,
                whom,
                turn.callsPerSecond(),
                turn.p50Millis(),
                turn.p99Millis(),
                turn.cpuMicros(),
                ratio == null ? "" : String.format(Locale.ROOT, "   %.2f times", ratio));
        out.flush();
        return turn;
    }
}
