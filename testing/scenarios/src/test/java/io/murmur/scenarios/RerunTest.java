package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.elements;
import static io.murmur.scenarios.PagedCluster.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.OwnerRecord;
import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the loop that reruns functions completes slow, large and contended requests. */
class RerunTest {
    private static final Key A = key("a");
    private static final Key B = key("b");
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private PagedCluster cluster = new PagedCluster(Mutant.NONE, 1, ClusterScenario.CACHE);
    private final NodeId node = cluster.replicasOf(A).get(1);
    private final NodeId other = cluster.replicasOf(A).getLast();
    private boolean isProducing = true;
    private int produced;

    private static Key key(String name) {
        return Key.of(ClusterScenario.CACHE.name(), name);
    }

    private static Cell text(String value) {
        return new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(value.getBytes(StandardCharsets.UTF_8)));
    }

    private <R> CasOutcome<R> transact(
            List<Key> keys, Duration workerDelay, Function<AtomicExecutor, TransactionRun.Task<R>> task) {
        return cluster.inProcess(node, (process, callback) -> start(node, keys, workerDelay, task, callback));
    }

    private <R> void start(
            NodeId coordinator,
            List<Key> keys,
            Duration workerDelay,
            Function<AtomicExecutor, TransactionRun.Task<R>> task,
            Consumer<CasOutcome<R>> callback) {
        cluster.world().runInProcess(coordinator, simulated -> {
            MurmurProcess process = (MurmurProcess) simulated;
            AtomicExecutor operation = process.newPageOperation(workerDelay, () -> true);
            long now = process.monotonicNanos();
            operation.transact(keys, Consistency.SERIAL, now, now + TIMEOUT.toNanos(), task.apply(operation), callback);
        });
    }

    private static boolean succeedOnWorker(TransactionRun run) {
        if (!run.isOnWorker()) {
            throw new RunResult.NeedWorker().toException();
        }
        return true;
    }

    /** Returns a task that inserts 1,000 elements into the list at {@link #A}, and must first write their pages. */
    private TransactionRun.Task<Boolean> largeInsertion(AtomicExecutor operation, boolean isSlow) {
        return run -> {
            if (isSlow && !run.isOnWorker()) {
                throw new RunResult.NeedWorker().toException();
            }
            TypedValue list = cluster.encode(
                    Cell.visible(run.get(A), run.wallMillis()), operation.pages(A), it -> it.insert(0, elements(1000)));
            run.put(A, new Cell.Live(Version.ZERO, Cell.NEVER, list));
            return true;
        };
    }

    /** Keeps appending to the list at {@link #A} through another node. */
    private void produce() {
        cluster.world().runInProcess(other, simulated -> {
            MurmurProcess process = (MurmurProcess) simulated;
            AtomicExecutor operation = process.newPageOperation();
            long now = process.monotonicNanos();
            UpdateFunction<Boolean> append = (cell, wallMillis) -> new Update.Put<>(
                    cluster.encode(cell, operation.pages(A), it -> it.insert(it.size(), elements(5))),
                    Cell.NEVER,
                    true);
            operation.update(A, Consistency.SERIAL, now, now + TIMEOUT.toNanos(), null, append, outcome -> {
                produced += outcome instanceof CasOutcome.Done ? 5 : 0;
                if (isProducing) {
                    cluster.world().after(Duration.ZERO, this::produce);
                }
            });
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeChangeOfOneKeyCompletesWhileAProducerAppends(boolean isSlow) {
        cluster.append(node, A, 30);
        produce();
        cluster.world().run(Duration.ofMillis(100));

        resultOf(transact(List.of(A), Duration.ofMillis(700), operation -> largeInsertion(operation, isSlow)));

        isProducing = false;
        assertThat(cluster.audit()).isEmpty();
        assertThat(produced).isPositive();
        assertThat(resultOf(cluster.read(other, A))).isGreaterThanOrEqualTo(1030 + produced);
    }

    /** The request is between two submissions during the partition, so no coordinator knows its age. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_CONNECTION_AFTER_PARTITION"})
    void operationIsNotResubmittedAsNewAfterNetworkPartition(Mutant mutant) {
        cluster = new PagedCluster(mutant, 1, ClusterScenario.CACHE);
        CompletableFuture<Void> work = new CompletableFuture<>();
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
        UpdateFunction<Boolean> put = (cell, wallMillis) -> {
            if (!work.isDone()) {
                throw new RunResult.Restart(() -> work).toException();
            }
            return new Update.Put<>(TypedValue.string(new byte[1]), Cell.NEVER, true);
        };
        cluster.world().runInProcess(node, simulated -> {
            MurmurProcess process = (MurmurProcess) simulated;
            long now = process.monotonicNanos();
            process.newPageOperation(Duration.ZERO, () -> true)
                    .update(A, Consistency.SERIAL, now, now + 10 * TIMEOUT.toNanos(), null, put, outcomes::add);
        });
        cluster.run(2);
        Set<NodeId> others = Sets.difference(Set.copyOf(cluster.world().nodes()), Set.of(node));
        Runnable healOutbound = cluster.world().cut(Set.of(node), others);
        Runnable healInbound = cluster.world().cut(others, Set.of(node));
        cluster.run(2);
        transact(List.of(B), Duration.ZERO, operation -> run -> true);
        healOutbound.run();
        healInbound.run();
        cluster.run(2);

        cluster.world().runInProcess(node, process -> work.complete(null));
        cluster.run(2);

        assertThat(outcomes).hasSize(1);
        assertThat(cluster.snapshot(other).containsKey(A)).isEqualTo(mutant != Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void operationOnOneKeyOutlastsALongTransactionIfItsClientWaits(boolean isClientWaiting) {
        start(other, List.of(A, B), TIMEOUT.multipliedBy(2), operation -> RerunTest::succeedOnWorker, outcome -> {});
        cluster.run(1);
        UpdateFunction<Boolean> put =
                (cell, wallMillis) -> new Update.Put<>(TypedValue.string(new byte[1]), Cell.NEVER, true);

        CasOutcome<Boolean> outcome = cluster.inProcess(node, (process, callback) -> {
            long now = process.monotonicNanos();
            process.newPageOperation(Duration.ZERO, () -> isClientWaiting)
                    .update(A, Consistency.SERIAL, now, now + 3 * TIMEOUT.toNanos(), null, put, callback);
        });
        cluster.run(5);

        assertThat(outcome).isInstanceOf(isClientWaiting ? CasOutcome.Done.class : CasOutcome.Failed.class);
        assertThat(cluster.snapshot(node).containsKey(A)).isEqualTo(isClientWaiting);
    }

    @Test
    void slowTransactionOutlivesItsDeadline() {
        resultOf(transact(List.of(A, B), TIMEOUT.plusSeconds(2), operation -> largeInsertion(operation, true)));

        assertThat(resultOf(cluster.read(other, A))).isEqualTo(1000);
        assertThat(cluster.audit()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "OUTLIVE_PAGE_LEASE"})
    void transactionDoesNotOutliveTheLeaseOfItsPages(Mutant given) {
        cluster = new PagedCluster(given, 1, ClusterScenario.CACHE);
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
        start(other, List.of(A, B), Duration.ofSeconds(20), operation -> RerunTest::succeedOnWorker, outcome -> {});
        cluster.run(1);

        start(node, List.of(), Duration.ZERO, operation -> largeInsertion(operation, false), outcomes::add);
        cluster.run(25);

        assertThat(outcomes)
                .singleElement()
                .isInstanceOf(given == Mutant.NONE ? CasOutcome.Failed.class : CasOutcome.Done.class);
    }

    @Test
    void transactionCreatesAMissingOwnerRecordBeforeItWritesPages() {
        cluster.hold(request -> request instanceof OwnerRecord.Create);
        cluster.append(other, A, 30);
        cluster.awaitHeld();
        cluster.hold(request -> false);

        resultOf(transact(List.of(A, B), Duration.ZERO, operation -> largeInsertion(operation, false)));

        assertThat(cluster.audit()).isEmpty();
        assertThat(resultOf(cluster.read(other, A))).isEqualTo(1030);
    }

    /** The owner record of the pages that the first run has written ahead names the first key. */
    @Test
    void rerunMayStoreItsNewCollectionAtAnotherKey() {
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
        Function<AtomicExecutor, TransactionRun.Task<Boolean>> createAtFreeKey = operation -> run -> {
            TypedValue list = cluster.encode(null, operation.pages(A), it -> it.insert(0, elements(100)));
            run.put(run.get(A) instanceof Cell.Live ? B : A, new Cell.Live(Version.ZERO, Cell.NEVER, list));
            return true;
        };
        cluster.hold(request -> request instanceof OwnerRecord.Create);
        start(node, List.of(A), Duration.ZERO, createAtFreeKey, outcomes::add);
        cluster.awaitHeld();

        resultOf(cluster.put(other, A, TypedValue.string(new byte[1]), 0));
        cluster.release();

        assertThat(cluster.audit()).isEmpty();
        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        assertThat(resultOf(cluster.read(other, B))).isEqualTo(100);
    }

    @Test
    void transactionMovesAndEnlargesACollection() {
        cluster.append(node, A, 30);
        cluster.run(1);

        resultOf(transact(List.of(A), Duration.ZERO, operation -> run -> {
            boolean result = largeInsertion(operation, false).run(run);
            run.put(B, run.get(A));
            run.put(A, new Cell.Tombstone(Version.ZERO));
            return result;
        }));

        assertThat(cluster.audit()).isEmpty();
        assertThat(resultOf(cluster.read(other, B))).isEqualTo(1030);
    }

    @Test
    void transactionFollowsAChainOfUndeclaredKeys() {
        resultOf(transact(List.of(), Duration.ZERO, operation -> run -> {
            IntStream.range(0, 30).forEach(index -> run.put(key("link" + index), text("link" + (index + 1))));
            return true;
        }));

        CasOutcome<String> last = transact(List.of(), Duration.ZERO, operation -> run -> {
            String name = "link0";
            while (run.get(key(name)) instanceof Cell.Live live) {
                name = new String(live.bytes(), StandardCharsets.UTF_8);
            }
            return name;
        });

        assertThat(resultOf(last)).isEqualTo("link30");
    }

    @Test
    void failedRunCommitsNothing() {
        CasOutcome<Boolean> outcome = transact(List.of(A, B), Duration.ZERO, operation -> run -> {
            IntStream.rangeClosed(0, TransactionFunction.MAX_KEYS)
                    .forEach(index -> run.put(key("k" + index), text("")));
            return true;
        });

        assertThat(outcome.toString()).contains("can access at most");
        assertThat(cluster.snapshot(node)).doesNotContainKey(key("k0"));
    }
}
