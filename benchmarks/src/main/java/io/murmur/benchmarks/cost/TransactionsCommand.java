package io.murmur.benchmarks.cost;

import static io.murmur.benchmarks.common.RowOptions.alternate;

import com.google.common.collect.Lists;
import io.murmur.benchmarks.common.Appending;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Measures pipelines, transactions and a job queue on Murmur, on Valkey, and optionally on another build of Murmur. */
@Command(
        name = "transactions",
        sortOptions = false,
        description = {
            "Measure transactions and job queues, compared with Valkey and with another build.",
            "Runs pipelines on one key, MSET, MULTI and BullMQ on three nodes, and on one Valkey that fsyncs each"
                    + " write. Counts errors, and verifies the stored data after each measurement.",
            "Needs valkey-server on the path, unless --no-peer is given. The BullMQ rows need Node.js"
                    + " and testing/redis-compatibility/queues/install."
        },
        footer = {"", "Example: ./murmur bench transactions --baseline ../murmur-before"})
public final class TransactionsCommand extends RowBenchmark<TransactionLoads> {

    @Mixin
    private PeerOptions peer = new PeerOptions();

    TransactionsCommand() {
        super(new RowOptions(Lists.transform(TransactionLoads.ROWS, Row::name), 3, 4, 2));
    }

    @Override
    protected Results prepare() throws IOException {
        options().check();
        String title = "Transactions and job queues";
        return peer.isOmitted() ? newPage(title) : newPage(title, versionOf(peer.program()));
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        TransactionsReport report = new TransactionsReport(page, references());
        report.startTable();
        try (BullMq bullMq = new BullMq()) {
            List<TransactionLoads> servers = new ArrayList<>();
            for (Build build : builds()) {
                servers.add(new TransactionLoads(
                        Server.counting(build.name(), start(build)),
                        bullMq,
                        options().time()));
            }
            warmUp(selected(TransactionLoads.ROWS), servers);
            if (!peer.isOmitted()) {
                Server synced = startPeer(CostReport.SYNCED_PEER, peer.program(), Appending.ALWAYS);
                servers.add(new TransactionLoads(synced, bullMq, options().time()));
            }
            for (Row<TransactionLoads> row : selected(TransactionLoads.ROWS)) {
                // This unmeasured turn also determines the backlog of a job queue.
                measure(row, servers.reversed());
                report.add(
                        row.title(), measure(row, alternate(servers, options().turns())));
            }
        }
        return !report.hasCurrentBuildFailed();
    }
}
