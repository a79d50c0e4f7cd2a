package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import io.murmur.fixtures.SampleValues;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests that replicas may hold one cell in different forms (docs/design/storage.md#compression). */
class CompressionRulesTest {
    private static final TypedValue JSON = TypedValue.string(SampleValues.json(new Random(1), 10_000));
    private static final List<NodeId> NODES = List.of(FIRST, SECOND, THIRD);

    @Test
    void newTtlKeepsTheStoredBytes() {
        TypedValue foreign = fromOtherLibrary();
        TransactionCluster cluster = holding(List.of(foreign, foreign, foreign));

        expire(cluster, FIRST);

        NODES.forEach(
                node -> assertThat(stored(cluster, node).value().storedBytes()).isEqualTo(foreign.storedBytes()));
    }

    @Test
    void newTtlReachesReplicasWithDifferentForms() {
        for (NodeId coordinator : NODES) {
            TransactionCluster cluster = holding(List.of(JSON, JSON.compress(), fromOtherLibrary()));

            expire(cluster, coordinator);

            assertAllHold(cluster, JSON);
            NODES.forEach(
                    node -> assertThat(stored(cluster, node).expiresAtMillis()).isNotEqualTo(Cell.NEVER));
        }
    }

    @Test
    void transactionReachesReplicasWithDifferentForms() {
        for (NodeId coordinator : NODES) {
            TransactionCluster cluster = holding(List.of(JSON, JSON.compress(), fromOtherLibrary()));

            cluster.transact(coordinator, List.of(A, B), view -> {
                        view.put(B, view.get(A));
                        view.put(A, view.get(A));
                        return true;
                    })
                    .result();
            cluster.finish();

            assertAllHold(cluster, JSON);
        }
    }

    private static void assertAllHold(TransactionCluster cluster, TypedValue value) {
        for (NodeId node : NODES) {
            assertThat(stored(cluster, node)).isEqualTo(stored(cluster, FIRST));
            assertThat(stored(cluster, node).bytes()).isEqualTo(value.bytes());
        }
    }

    /** Returns {@link #JSON} as another version of the library might compress it. */
    private static TypedValue fromOtherLibrary() {
        TypedValue own = JSON.compress();
        byte[] frame = Zstd.compress(JSON.bytes(), 9);
        return TypedValue.ofStored(
                own.storedCode(),
                ByteBuffer.allocate(8 + frame.length)
                        .put(own.storedBytes(), 0, 8)
                        .put(frame)
                        .array());
    }

    /** Returns a cluster in which each replica has received the same write from another coordinator. */
    private static TransactionCluster holding(List<TypedValue> forms) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        put(cluster);
        Version version = stored(cluster, FIRST).version().later(1);
        for (int index = 0; index < NODES.size(); index++) {
            assertThat(cluster.store(NODES.get(index), A, new Cell.Live(version, Cell.NEVER, forms.get(index))))
                    .isTrue();
        }
        return cluster;
    }

    private static void put(TransactionCluster cluster) {
        assertThat(cluster.call(
                        FIRST,
                        deadline -> new ClientRequest.Put(
                                0, 0, deadline, A, JSON, ClientRequest.TTL_NONE, Consistency.ALL)))
                .isInstanceOf(ClientReply.Written.class);
    }

    private static void expire(TransactionCluster cluster, NodeId coordinator) {
        AtomicOperation expire = new AtomicOperation.Expire(600_000);
        assertThat(cluster.call(
                        coordinator,
                        deadline -> new ClientRequest.AtomicUpdate(
                                0, 0, deadline, A, expire, false, null, List.of(), Consistency.SERIAL)))
                .isInstanceOf(ClientReply.Changed.class);
        cluster.finish();
    }

    private static Cell.Live stored(TransactionCluster cluster, NodeId node) {
        return (Cell.Live) Objects.requireNonNull(cluster.stored(node, A));
    }
}
