package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.elements;
import static io.murmur.scenarios.PagedCluster.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that a cluster whose disks are below the free-disk floor accepts the requests that remove data. */
class BelowDiskFloorTest {
    private static final Key A = Key.of(ClusterScenario.CACHE.name(), "a");
    private static final Key B = Key.of(ClusterScenario.CACHE.name(), "b");
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final PagedCluster cluster = new PagedCluster(Mutant.NONE, 1, ClusterScenario.CACHE);
    private final List<NodeId> nodes = cluster.replicasOf(A);
    private final NodeId node = nodes.getFirst();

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

    @Test
    void acceptsOnlyChangesThatAddNoData() {
        resultOf(cluster.put(node, A, string("value"), 0));
        resultOf(cluster.put(node, B, string("value"), 0));
        fill(nodes);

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
        resultOf(cluster.put(node, A, string("value"), 0));
        resultOf(cluster.put(node, B, string("value"), 0));
        fill(nodes);
        Cell longer = new Cell.Live(Version.ZERO, Cell.NEVER, string("longer value"));
        Cell shorter = new Cell.Live(Version.ZERO, Cell.NEVER, string("less"));

        assertRejected(cluster.transact(node, A, B, cells -> List.of(longer, longer)));
        resultOf(cluster.transact(node, A, B, cells -> List.of(shorter, shorter)));
        assertThat(cluster.root(node, B).value()).isEqualTo(string("less"));
        Cell deleted = new Cell.Tombstone(Version.ZERO);
        resultOf(cluster.transact(node, A, B, cells -> List.of(deleted, deleted)));
    }

    @Test
    void readsKeyWhoseWriteOnlyOneReplicaHadSpaceFor() {
        cluster.apply(node, A, new RegisterAction.Write("old", 0, false));
        fill(nodes.subList(1, 3));
        assertRejected(write(A, "new value"));

        RegisterOperation.Result read = cluster.inProcess(node, (process, done) -> process.get(A, TIMEOUT, done));

        assertThat(read).isIn(new RegisterOperation.Done("old"), new RegisterOperation.Done("new value"));
    }

    @Test
    void pagedListCanShrinkButNotGrow() {
        cluster.append(node, A, 60);
        fill(nodes);

        assertRejected(cluster.edit(node, A, list -> list.insert(0, elements(5))));
        for (int i = 0; i < 20; i++) {
            resultOf(cluster.edit(node, A, list -> list.remove(0, 1)));
        }
        assertThat(resultOf(cluster.read(node, A))).isEqualTo(40);
    }
}
