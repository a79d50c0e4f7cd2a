package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.testing.system.BankWorker.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.StringTokenizer;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Four JVMs with 32 threads each transfer money with the transactions of the Java client, and its default timeout. The
 * sum must be kept, and each acknowledged transfer must be applied exactly once.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class BankFaultsTest {
    private static final int WORKERS = 4;

    private final List<Worker> workers = new ArrayList<>();
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();

    private record Event(Outcome outcome, String id, int from, int to, long amount) {}

    @AfterEach
    void killWorkers() {
        workers.forEach(worker -> worker.process.destroyForcibly());
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void transfersAreAppliedOnceWhileNodesAreKilledFrozenAndCutOff(@TempDir Path folder) throws Exception {
        try (PeerRelays relays = new PeerRelays(folder);
                Nodes nodes = Nodes.start("bank-faults", relays)) {
            startWorkers(nodes, false);
            for (int node : Nodes.faultyNodes()) {
                relays.duringEachFault(nodes, node, this::awaitProgress);
            }
            stopWorkersAndCheck(nodes);
        }
        assertThat(events)
                .filteredOn(event -> event.outcome() == Outcome.AUDITED)
                .isNotEmpty()
                .allMatch(audit -> audit.amount() == 0, "has found the sum 0");
    }

    /**
     * All 128 threads queue for one key, and each must get its turn before the timeout. That needs the cores, so this
     * test is not in the stage {@code soak}, which runs two classes at a time.
     */
    @Test
    @Tag("faults")
    void noTransferFromOneHotAccountFails() throws Exception {
        int warmUpEvents;
        try (Nodes nodes = Nodes.start("bank-hot-account")) {
            startWorkers(nodes, true);
            // Seven JVMs that start together can be too slow for the timeout, whatever the keys.
            awaitProgress();
            warmUpEvents = events.size();
            for (int round = 0; round < 3; round++) {
                awaitProgress();
            }
            stopWorkersAndCheck(nodes);
        }
        assertThat(events.stream().skip(warmUpEvents))
                .isNotEmpty()
                .allMatch(event -> event.outcome() == Outcome.COMMITTED, "is committed");
    }

    private void startWorkers(Nodes nodes, boolean isHot) throws IOException {
        for (int i = 0; i < WORKERS; i++) {
            String log = "worker-" + i + ".log";
            workers.add(new Worker(nodes.startWorker(BankWorker.class, log, String.valueOf(isHot))));
        }
    }

    /** Waits until every worker has committed more transfers than it has threads. */
    private void awaitProgress() {
        Map<Worker, Integer> goals =
                workers.stream().collect(Collectors.toMap(worker -> worker, worker -> worker.commits.get() + 60));
        Nodes.await("all workers make progress", () -> {
            assertThat(workers).allMatch(worker -> worker.reader.isAlive(), "is running");
            return goals.entrySet().stream()
                    .allMatch(goal -> goal.getKey().commits.get() >= goal.getValue());
        });
    }

    private void stopWorkersAndCheck(Nodes nodes) throws Exception {
        for (Worker worker : workers) {
            worker.process.getOutputStream().close();
        }
        for (Worker worker : workers) {
            worker.reader.join();
            assertThat(worker.process.waitFor()).isZero();
        }
        System.out.println(events.stream().collect(Collectors.groupingBy(Event::outcome, Collectors.counting()))
                + "; commits per worker: "
                + workers.stream().map(worker -> worker.commits).toList());
        List<Event> transfers = events.stream()
                .filter(event -> event.outcome() != Outcome.AUDITED)
                .toList();
        try (MurmurClient client = nodes.client()) {
            Cache<String, Long> cache = client.cache("default", Codec.string(), Codec.decimal());
            BankWorker bank = new BankWorker(client);
            client.transaction(RequestOptions.defaults().timeout(Duration.ofMinutes(1)), tx -> {
                Map<String, Long> counters =
                        tx.getAll(cache, transfers.stream().map(Event::id).toList());
                long[] balances = IntStream.range(0, BankWorker.ACCOUNTS)
                        .mapToLong(account -> bank.balance(tx, account))
                        .toArray();
                check(transfers, counters, balances);
            });
        }
    }

    private static void check(List<Event> transfers, Map<String, Long> counters, long[] balances) {
        long[] expected = new long[balances.length];
        for (Event transfer : transfers) {
            long applied = counters.getOrDefault(transfer.id(), 0L);
            assertThat(applied)
                    .as("how often %s was applied", transfer)
                    .isBetween(
                            transfer.outcome() == Outcome.COMMITTED ? 1L : 0L,
                            transfer.outcome() == Outcome.FAILED ? 0L : 1L);
            expected[transfer.from()] -= applied * transfer.amount();
            expected[transfer.to()] += applied * transfer.amount();
        }
        assertThat(balances).isEqualTo(expected);
    }

    /** A {@link BankWorker} process, and the thread that collects its events. */
    private final class Worker {
        private final AtomicInteger commits = new AtomicInteger();
        private final Process process;
        private final Thread reader;

        Worker(Process process) {
            this.process = process;
            this.reader = Thread.ofPlatform()
                    .daemon()
                    .start(() -> process.inputReader().lines().forEach(this::read));
        }

        private void read(String line) {
            StringTokenizer words = new StringTokenizer(line);
            Event event = new Event(
                    Outcome.valueOf(words.nextToken()),
                    words.nextToken(),
                    Integer.parseInt(words.nextToken()),
                    Integer.parseInt(words.nextToken()),
                    Long.parseLong(words.nextToken()));
            events.add(event);
            commits.addAndGet(event.outcome() == Outcome.COMMITTED ? 1 : 0);
        }
    }
}
