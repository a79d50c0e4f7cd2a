package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.elements;
import static io.murmur.scenarios.PagedCluster.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a cluster whose disks are below the free-disk floor accepts the requests that remove data. */
@SuppressWarnings("NullAway.Init") // Each test calls start() first.
class BelowDiskFloorTest {
    private static final Key A = Key.of(ClusterScenario.CACHE.name(), "a");
    private static final Key B = Key.of(ClusterScenario.CACHE.name(), "b");
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private PagedCluster cluster;
    private List<NodeId> nodes;
    private NodeId node;

    private void start(Mutant mutant) {
        cluster = new PagedCluster(mutant, 1, ClusterScenario.CACHE);
        nodes = cluster.replicasOf(A);
        node = nodes.getFirst();
    }

    /** Stores a value at both keys, and then fills all disks. */
    private void startFull(Mutant mutant) {
        start(mutant);
        resultOf(cluster.put(node, A, string("value"), 0));
        resultOf(cluster.put(node, B, string("value"), 0));
        fill(nodes);
    }

    private void fill(List<NodeId> full) {
        cluster.run(1);
        for (NodeId each : full) {
            SimulatedDisk disk = cluster.world().disk(each);
            disk.fillUpTo(disk.totalBytes() / 25);
            cluster.inProcess(each, (process, callback) -> {
                process.engine().store().checkDiskSpace();
                callback.accept(true);
            });
        }
    }

    private static TypedValue string(String text) {
        return TypedValue.string(text.getBytes(StandardCharsets.UTF_8));
    }

    private static void assertRejected(Object outcome) {
        assertThat(outcome).isNotInstanceOfAny(CasOutcome.Done.class, RegisterOperation.Done.class);
    }

    private RegisterOperation.Result write(Key key, String value) {
        RegisterAction action = new RegisterAction.Write(value, 0, false);
        return cluster.inProcess(node, (process, callback) -> process.change(key, action, TIMEOUT, null, callback));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ACCEPT_GROWTH_BELOW_FLOOR"})
    void rejectsLargerValue(Mutant mutant) {
        startFull(mutant);

        assertThat(cluster.put(node, A, string("longer value"), 0))
                .isInstanceOf(mutant == Mutant.NONE ? CasOutcome.Failed.class : CasOutcome.Done.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REJECT_SHRINKING_BELOW_FLOOR"})
    void acceptsSmallerValue(Mutant mutant) {
        startFull(mutant);

        assertThat(cluster.put(node, A, string("less"), 0))
                .isInstanceOf(mutant == Mutant.NONE ? CasOutcome.Done.class : CasOutcome.Failed.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_DISK_RESERVE"})
    void acceptsDeletion(Mutant mutant) {
        startFull(mutant);

        assertThat(cluster.change(node, A, pages -> (cell, now) -> new UpdateFunction.Update.Remove<>(true)))
                .isInstanceOf(mutant == Mutant.NONE ? CasOutcome.Done.class : CasOutcome.Failed.class);
    }

    @Test
    void acceptsOnlyChangesThatAddNoData() {
        startFull(Mutant.NONE);

        assertRejected(cluster.put(node, A, string("longer value"), 0));
        assertRejected(write(A, "equal"));
        assertRejected(write(A, "value"));
        assertThat(cluster.root(node, A).value()).isEqualTo(string("value"));
        resultOf(cluster.put(node, A, string("value"), 60_000));
        resultOf(cluster.put(node, A, string("less"), 0));
        cluster.apply(node, A, new RegisterAction.Delete(false));
        assertRejected(write(A, "new"));
        cluster.apply(node, B, new RegisterAction.Delete(true));
        cluster.apply(node, A, new RegisterAction.Clear());
        assertThat(cluster.world().violations()).isEmpty();
    }

    @Test
    void acceptsOnlyTransactionsThatAddNoData() {
        startFull(Mutant.NONE);
        Cell longer = new Cell.Live(Version.ZERO, Cell.NEVER, string("longer value"));
        Cell shorter = new Cell.Live(Version.ZERO, Cell.NEVER, string("less"));

        assertRejected(cluster.transact(node, A, B, cells -> List.of(longer, longer)));
        resultOf(cluster.transact(node, A, B, cells -> List.of(shorter, shorter)));
        assertThat(cluster.root(node, B).value()).isEqualTo(string("less"));
        Cell deleted = new Cell.Tombstone(Version.ZERO);
        resultOf(cluster.transact(node, A, B, cells -> List.of(deleted, deleted)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FAIL_READ_IF_REPAIR_DOES_NOT_FIT"})
    void readsKeyWhoseWriteOnlyOneReplicaHadSpaceFor(Mutant mutant) {
        start(mutant);
        cluster.apply(node, A, new RegisterAction.Write("old", 0, false));
        fill(nodes.subList(1, 3));
        RegisterAction write = new RegisterAction.Write("new value", 0, false);
        assertRejected(cluster.<RegisterOperation.Result>inProcess(
                node, (process, done) -> process.changePlainly(A, write, TIMEOUT, null, done)));

        RegisterOperation.Result read = cluster.inProcess(node, (process, done) -> process.get(A, TIMEOUT, done));

        if (mutant == Mutant.NONE) {
            assertThat(read).isIn(new RegisterOperation.Done("old"), new RegisterOperation.Done("new value"));
        } else {
            assertRejected(read);
        }
    }

    @Test
    void pagedListCanShrinkButNotGrow() {
        start(Mutant.NONE);
        cluster.append(node, A, 60);
        fill(nodes);

        assertRejected(cluster.edit(node, A, list -> list.insert(0, elements(5))));
        for (int i = 0; i < 20; i++) {
            resultOf(cluster.edit(node, A, list -> list.remove(0, 1)));
        }
        assertThat(resultOf(cluster.read(node, A))).isEqualTo(40);
    }
}
