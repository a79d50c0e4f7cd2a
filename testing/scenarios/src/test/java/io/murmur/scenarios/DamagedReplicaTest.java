package io.murmur.scenarios;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.antientropy.RepairOutcome;
import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Storage.ReadOutcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that one replica's damaged, lost or stale copy of a key reaches no client and no other replica. */
class DamagedReplicaTest {

    private static final int A = 0;
    private static final int B = 1;
    private static final int C = 2;
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "account");
    private static final String RIGHT = "balance=1000";
    private static final String WRONG = "balance=9000";
    private static final String ABSENT = "absent";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @ParameterizedTest
    @CsvSource({"NONE, " + RIGHT, "SKIP_RECORD_CHECKSUM, " + WRONG, "ANSWER_FOR_DAMAGED_SLOTS, " + ABSENT})
    void flippedBitIsNeverServed(Mutant mutant, String expected) {
        Cluster cluster = new Cluster(mutant, SimulationProfile.LONG);
        cluster.store(RIGHT, A, B, C);
        cluster.flushAndFlipBit(C);

        String value = cluster.read(C, Consistency.ONE);

        assertThat(value).isEqualTo(expected);
        if (mutant == Mutant.NONE) {
            cluster.run(TIMEOUT);
            assertThat(cluster.copies()).containsExactly(RIGHT, RIGHT, RIGHT);
        }
    }

    @Test
    void fullRepairReportsFlippedBitAndTheReplicaRebuilds() {
        Cluster cluster = new Cluster(Mutant.NONE, SimulationProfile.LONG);
        cluster.store(RIGHT, A, B, C);
        cluster.flushAndFlipBit(C);

        assertThat(cluster.repair(A).problems().values())
                .singleElement()
                .asString()
                .contains("'node3' failed", "wrong checksum");

        cluster.run(TIMEOUT);
        assertThat(cluster.repair(A).incomplete()).isEmpty();
        assertThat(cluster.copies()).containsExactly(RIGHT, RIGHT, RIGHT);
    }

    @ParameterizedTest
    @CsvSource({"NONE, QUORUM", "NONE, SERIAL", "NONE, ALL", "TREAT_CONFLICT_AS_TIE, QUORUM"})
    void readReturnsTheCopyOfTheMajority(Mutant mutant, String level) {
        Cluster cluster = Cluster.withConflict(mutant);

        String value = cluster.read(C, Consistency.parse(level));

        assertThat(value).isEqualTo(mutant == Mutant.NONE ? RIGHT : WRONG);
        if (mutant == Mutant.NONE) {
            assertThat(cluster.copies()).containsExactly(RIGHT, RIGHT, RIGHT);
        }
    }

    @Test
    void atomicOperationUsesTheCopyOfTheMajority() {
        Cluster cluster = Cluster.withConflict(Mutant.NONE);
        AtomicOperation replaceWrong =
                new AtomicOperation.CompareAndSet(valueOf(WRONG), valueOf("spent"), ClientRequest.TTL_NONE);

        assertThat(cluster.update(C, replaceWrong)).isFalse();
        assertThat(cluster.copies()).containsExactly(RIGHT, RIGHT, RIGHT);
    }

    @Test
    void readFailsIfNoCopyHasAMajority() {
        Cluster cluster = Cluster.withConflict(Mutant.NONE);
        cluster.nodes.world().kill(Cluster.id(B));
        cluster.run(TIMEOUT);

        assertThat(cluster.read(C, Consistency.QUORUM)).contains(Conflicts.UNRESOLVED);

        cluster.nodes.world().start(Cluster.id(B));
        cluster.run(TIMEOUT);
        assertThat(cluster.read(C, Consistency.QUORUM)).isEqualTo(RIGHT);
    }

    @ParameterizedTest
    @ValueSource(ints = {A, C})
    void fullRepairReplacesTheCopyOfTheMinority(int leader) {
        Cluster cluster = Cluster.afterPurge(Mutant.NONE);
        cluster.store(RIGHT, A, B);
        cluster.store(WRONG, C);

        assertThat(cluster.repair(leader).incomplete()).isEmpty();

        assertThat(cluster.copies()).containsExactly(RIGHT, RIGHT, RIGHT);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 0", "NONE, 2", "IGNORE_RESTORED_CELL, 0"})
    void fullRepairRestoresLostKey(Mutant mutant, int leader) {
        Cluster cluster = Cluster.afterPurge(mutant);
        cluster.store(RIGHT, A, B);

        assertThat(cluster.repair(leader).incomplete()).isEmpty();

        assertThat(cluster.copies()).containsExactly(RIGHT, RIGHT, mutant == Mutant.NONE ? RIGHT : ABSENT);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 0", "NONE, 2", "RESTORE_WITHOUT_VOTE, 2"})
    void fullRepairDoesNotResurrectDeletedKey(Mutant mutant, int leader) {
        Cluster cluster = Cluster.afterPurge(mutant);
        cluster.store(WRONG, C);

        RepairOutcome outcome = cluster.repair(leader);

        if (mutant == Mutant.NONE) {
            assertThat(outcome.problems().values()).singleElement().asString().contains("lost or deleted");
            assertThat(cluster.copies()).containsExactly(ABSENT, ABSENT, WRONG);
        } else {
            assertThat(cluster.copies()).containsExactly(WRONG, WRONG, WRONG);
        }
    }

    /** After an eviction, a replica reports a tombstone for each absent key of the cache. */
    @Test
    void tombstonesOfEvictionDoNotConfirmDeletedKey() {
        Cluster cluster = Cluster.afterPurge(Mutant.NONE);
        cluster.evictOlderCells();
        cluster.store(WRONG, C);

        assertThat(cluster.repair(A).problems()).hasSize(1);

        assertThat(cluster.copies()).containsExactly(ABSENT, ABSENT, WRONG);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void operatorDecidesAboutKeyOfMinority(boolean isKept) {
        Cluster cluster = Cluster.afterPurge(Mutant.NONE);
        cluster.store(RIGHT, C);

        if (isKept) {
            String value = cluster.read(C, Consistency.ONE);
            cluster.update(A, new AtomicOperation.PutIfAbsent(valueOf(value), ClientRequest.TTL_NONE));
        } else {
            cluster.call(A, new ClientRequest.Delete(1, 0, cluster.deadline(), KEY, Consistency.QUORUM));
        }

        assertThat(cluster.repair(A).incomplete()).isEmpty();
        assertThat(cluster.copies()).containsOnly(isKept ? RIGHT : ABSENT);
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, QUORUM, false",
        "NONE, QUORUM, true",
        "NONE, SERIAL, false",
        "NONE, ALL, false",
        "TRUST_OLD_COPY_OF_MINORITY, ALL, false"
    })
    void deletedKeyOfOneReplicaStaysDeleted(Mutant mutant, String level, boolean hasEvicted) {
        Cluster cluster = Cluster.afterPurge(mutant);
        if (hasEvicted) {
            cluster.evictOlderCells();
        }
        cluster.store(WRONG, C);

        String value = cluster.read(C, Consistency.parse(level));

        assertThat(value).isEqualTo(mutant == Mutant.NONE ? ABSENT : WRONG);
        assertThat(cluster.copies()).containsOnly(value);
    }

    @ParameterizedTest
    @CsvSource({"NONE, false", "NONE, true", "TRUST_OLD_COPY_OF_MINORITY, false"})
    void atomicOperationIgnoresDeletedKeyOfItsCoordinator(Mutant mutant, boolean hasEvicted) {
        Cluster cluster = Cluster.afterPurge(mutant);
        if (hasEvicted) {
            cluster.evictOlderCells();
        }
        cluster.store(WRONG, C);

        boolean isApplied = cluster.update(
                C, new AtomicOperation.CompareAndSet(valueOf(WRONG), valueOf("spent"), ClientRequest.TTL_NONE));

        assertThat(isApplied).isEqualTo(mutant != Mutant.NONE);
        assertThat(cluster.copies()).containsOnly(isApplied ? "spent" : ABSENT);
    }

    @ParameterizedTest
    @ValueSource(ints = {A, C})
    void readRestoresOldKeyThatOneReplicaHasLost(int coordinator) {
        Cluster cluster = Cluster.afterPurge(Mutant.NONE);
        cluster.store(RIGHT, A, B);

        assertThat(cluster.read(coordinator, Consistency.ALL)).isEqualTo(RIGHT);
        assertThat(cluster.copies()).containsOnly(RIGHT);
    }

    @Test
    void readOfOldKeyWaitsForTheReplicaThatDecides() {
        Cluster cluster = Cluster.afterPurge(Mutant.NONE);
        cluster.store(RIGHT, A, B);
        cluster.nodes.world().kill(Cluster.id(B));
        cluster.run(TIMEOUT);

        assertThat(cluster.read(C, Consistency.QUORUM)).contains(Conflicts.LOST_OR_DELETED);

        cluster.nodes.world().start(Cluster.id(B));
        cluster.run(TIMEOUT);
        assertThat(cluster.read(C, Consistency.QUORUM)).isEqualTo(RIGHT);
    }

    private static TypedValue valueOf(String text) {
        return TypedValue.string(text.getBytes(ISO_8859_1));
    }

    private static String textOf(@Nullable Cell cell) {
        return cell instanceof Cell.Live live ? new String(live.bytes(), ISO_8859_1) : ABSENT;
    }

    private static final class Cluster {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final ThreeNodes nodes;

        /** The version of all copies, from the start of the cluster. */
        private final Version version;

        Cluster(Mutant mutant, SimulationProfile profile) {
            nodes = ThreeNodes.start(mutant, profile, replies::add);
            version = new Version(
                    Version.before(nodes.client().clock().wallMillis()).timestamp(), id(A));
        }

        /** Returns a cluster without anti-entropy, in which only c has the wrong value. */
        static Cluster withConflict(Mutant mutant) {
            Cluster cluster = new Cluster(mutant, SimulationProfile.HINTS_ALONE);
            cluster.store(RIGHT, A, B);
            cluster.store(WRONG, C);
            return cluster;
        }

        /** Returns a cluster whose purge boundaries have passed the version of the copies. */
        static Cluster afterPurge(Mutant mutant) {
            Cluster cluster = new Cluster(mutant, SimulationProfile.RARE_REPAIRS);
            cluster.run(SimulationProfile.RARE_REPAIRS.purgeAfter().plus(TIMEOUT));
            assertThat(cluster.repair(A).incomplete()).isEmpty();
            return cluster;
        }

        static NodeId id(int node) {
            return ThreeNodes.MEMBERS.get(node).id();
        }

        /** Writes a copy directly to the disks of these nodes, regardless of their purge boundaries. */
        void store(String value, int... holders) {
            for (int node : holders) {
                store(node, KEY, valueOf(value));
            }
        }

        void evictOlderCells() {
            int partition = ThreeNodes.RING.partitionOf(KEY.slot());
            Key range = RangeTombstone.key(
                    KEY.cache(), ThreeNodes.RING.firstSlot(partition), ThreeNodes.RING.lastSlot(partition));
            for (int node : List.of(A, B, C)) {
                store(node, range, new Cell.Tombstone(Version.before(version.wallMillis() - 1)));
            }
        }

        private void store(int node, Key key, TypedValue value) {
            store(node, key, new Cell.Live(version, Cell.NEVER, value));
        }

        private void store(int node, Key key, Cell cell) {
            this.<Object>await(
                    node,
                    (engine, done) ->
                            engine.store().rebuild(engine.shardOf(key).index()).write(key, cell, done::accept));
        }

        /** Turns the right value into the wrong one in an SSTable of a running node. */
        void flushAndFlipBit(int node) {
            Key filler = Key.of(KEY.cache(), "{account}filler");
            for (int each : List.of(A, B, C)) {
                store(each, filler, TypedValue.string(new byte[5_000]));
            }
            run(Duration.ofMillis(500));
            SimulatedDisk disk = nodes.world().disk(id(node));
            List<String> flipped = new ArrayList<>();
            disk.snapshot().forEach((name, bytes) -> {
                int offset = new String(bytes, ISO_8859_1).indexOf(RIGHT);
                if (name.endsWith(".mapdb") && offset >= 0) {
                    disk.rot(name, offset + RIGHT.indexOf('1'), 3);
                    flipped.add(name);
                }
            });
            assertThat(flipped).hasSize(1);
        }

        /** Returns the value on each replica. */
        List<String> copies() {
            run(Duration.ofMillis(100));
            return List.of(A, B, C).stream()
                    .map(node -> this.<ReadOutcome>await(
                            node,
                            (engine, done) -> engine.store()
                                    .shard(engine.shardOf(KEY).index())
                                    .read(KEY, done)))
                    .map(outcome -> outcome instanceof ReadOutcome.Found found ? textOf(found.cell()) : "" + outcome)
                    .toList();
        }

        RepairOutcome repair(int leader) {
            List<Integer> partition = List.of(ThreeNodes.RING.partitionOf(KEY.slot()));
            return await(leader, (engine, done) -> engine.shardOf(KEY).sync().repair(partition, true, done));
        }

        /** Returns the value of the key, or the error message. */
        String read(int coordinator, Consistency level) {
            ClientReply.Result result = call(coordinator, new ClientRequest.Get(1, 0, deadline(), KEY, level));
            return result instanceof ClientReply.Value value ? textOf(value.cell()) : result.toString();
        }

        /** Returns whether the operation was applied. */
        boolean update(int coordinator, AtomicOperation operation) {
            ClientReply.Result result = call(
                    coordinator,
                    new ClientRequest.AtomicUpdate(
                            1, 0, deadline(), KEY, operation, false, null, List.of(), Consistency.SERIAL));
            assertThat(result).isInstanceOf(ClientReply.Changed.class);
            return ((ClientReply.Changed) result).applied();
        }

        ClientReply.Result call(int coordinator, ClientRequest request) {
            nodes.send(id(coordinator), request);
            assertThat(nodes.world().runUntil(() -> !replies.isEmpty(), TIMEOUT.multipliedBy(2)))
                    .isTrue();
            return ((ClientReply.One) replies.remove()).result();
        }

        long deadline() {
            return nodes.deadline(TIMEOUT);
        }

        /** Runs a task on the shard of the key, and returns its result. */
        private <T> T await(int node, BiConsumer<Engine, Consumer<T>> task) {
            List<T> results = new ArrayList<>();
            nodes.world().runInProcess(id(node), process -> {
                Engine engine = ((MurmurProcess) process).engine();
                engine.shardOf(KEY).loop().execute(() -> task.accept(engine, results::add));
            });
            nodes.world().runUntil(() -> !results.isEmpty(), Duration.ofMinutes(1));
            assertThat(nodes.world().violations()).isEmpty();
            return results.getFirst();
        }

        void run(Duration duration) {
            nodes.world().run(duration);
            assertThat(nodes.world().violations()).isEmpty();
        }
    }
}
