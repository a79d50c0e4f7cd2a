package io.murmur.benchmarks.cost;

import static io.murmur.benchmarks.cost.TurnOptions.alternate;

import com.google.common.base.VerifyException;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.common.RedisProcesses.Appending;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.common.Subcommand;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures pipelines, transactions and a job queue on Murmur, on Valkey, and optionally on another build of Murmur. */
@Command(
        name = "transactions",
        sortOptions = false,
        description = {
            "Measure transactions and job queues, compared with Valkey and with another build.",
            "Runs pipelines on one key, MSET, MULTI and BullMQ on three nodes, and on one Valkey that fsyncs each"
                    + " write. Counts errors, and verifies the stored data after each measurement.",
            "Needs valkey-server and redis-cli on the path, unless --no-peer is given. The BullMQ rows need Node.js"
                    + " and testing/redis-compatibility/queues/install."
        },
        footer = {"", "Example: ./murmur bench transactions --baseline ../murmur-before"})
public final class TransactionsCommand extends Subcommand {

    @Option(names = "--rows", paramLabel = "ROW", split = ",", description = TurnOptions.ROWS)
    private Set<TransactionRow> rows = EnumSet.allOf(TransactionRow.class);

    @Mixin
    private TurnOptions options = new TurnOptions(3, 4, 2);

    @Option(names = "--no-peer", description = "do not measure the --server")
    private boolean hasNoPeer;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        options.check();
        Results page = new Results(
                out(),
                "Transactions and job queues",
                String.join(" ", arguments()),
                (hasNoPeer ? "" : options.peerVersion() + "; ") + cluster.description());
        TransactionsReport report = new TransactionsReport(page);
        report.startTable();
        try (LocalCluster nodes = cluster.start();
                LocalCluster before = options.startBaseline(cluster);
                RedisProcesses peer = hasNoPeer ? null : options.startPeer(cluster, Appending.ALWAYS);
                BullMq bullMq = new BullMq()) {
            List<TransactionLoads> servers = new ArrayList<>();
            for (Server build : Server.ofBuilds(nodes, before)) {
                servers.add(new TransactionLoads(build, bullMq, options.time()));
            }
            // Cycles through the loads, because each one deoptimizes code that was compiled for the others.
            for (int turn = 0; turn < options.warmupTurns(); turn++) {
                for (TransactionRow row : rows) {
                    measure(row, servers);
                }
            }
            if (peer != null) {
                servers.add(new TransactionLoads(Server.of(CostReport.SYNCED_PEER, peer), bullMq, options.time()));
            }
            for (TransactionRow row : rows) {
                // This unmeasured turn also determines the backlog of a job queue.
                measure(row, servers.reversed());
                report.add(row, measure(row, alternate(servers, options.turns())));
            }
        } catch (VerifyException e) {
            err().println("murmur bench: " + e.getMessage());
            return 1;
        }
        page.write(results.folder(), "transactions");
        return report.hasCurrentBuildFailed() ? 1 : 0;
    }

    /** Gives each element of the list one turn, and returns the medians by server name. */
    private static Map<String, Sample> measure(TransactionRow row, List<TransactionLoads> order)
            throws IOException, InterruptedException {
        ListMultimap<String, Sample> samples = LinkedListMultimap.create();
        for (TransactionLoads loads : order) {
            String server = loads.server().name();
            try {
                samples.put(server, loads.measure(row));
            } catch (VerifyException e) {
                throw new VerifyException(
                        "the row " + row + " left wrong data on " + server + ": " + e.getMessage(), e);
            }
        }
        return Sample.medians(samples);
    }
}
