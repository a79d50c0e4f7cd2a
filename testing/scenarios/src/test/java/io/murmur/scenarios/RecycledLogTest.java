package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.RingPlanner;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the rules for commit log segments that overwrite the files of obsolete ones. */
@Tag("slow")
class RecycledLogTest {

    private static final NodeId NODE = ThreeNodes.MEMBERS.getFirst().id();
    private static final TypedValue FORGERIES = TypedValue.string(forgedRecords(32));

    /** The disk operations from the start of an overwrite until after its first acknowledged write. */
    private static final int CRASH_POINTS = 8;

    private static final int SEEDS_PER_POINT = 4;

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "RENAME_SPARE_BEFORE_FSYNC", "SKIP_FSYNC_AFTER_RETIREMENT", "RECYCLE_WITHOUT_SALT"})
    void powerCutDuringReuseCausesNoDamage(Mutant mutant) {
        Stream<Object> violations = afterPowerCuts(mutant).flatMap(node -> node.violations().stream());

        if (mutant == Mutant.NONE) {
            assertThat(violations).isEmpty();
        } else {
            assertThat(violations.findFirst().toString()).contains("is damaged at byte");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_FSYNC_AFTER_REUSE"})
    void powerCutDuringReuseLosesNoWrite(Mutant mutant) {
        assertThat(afterPowerCuts(mutant).allMatch(Replica::hasAcknowledgedWrites))
                .isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "KEEP_SPARE_SEGMENTS"})
    void sparesAreDeletedInsteadOfRejectingAWrite(Mutant mutant) {
        Replica node = new Replica(1, mutant, 0);
        SimulatedDisk disk = node.disk();
        node.writeUntil(() -> disk.list("log").stream().anyMatch(StorageMutants::isSpare));
        disk.fillUpTo(disk.totalBytes() / 20 - 1_000);

        assertThat(node.write()).isEqualTo(mutant == Mutant.NONE);
    }

    /** Returns restarted nodes, each of which has lost power at some point while it reused a file. */
    private static Stream<Replica> afterPowerCuts(Mutant mutant) {
        return IntStream.range(0, CRASH_POINTS * SEEDS_PER_POINT).mapToObj(seed -> {
            Replica node = new Replica(seed, mutant, 1 + seed % CRASH_POINTS);
            node.writeUntilRestart();
            return node;
        });
    }

    /** Returns an empty, unsalted record for each of the first segments. Each claims that its segment was synced. */
    private static byte[] forgedRecords(int segments) {
        ByteBuffer records = ByteBuffer.allocate(36 * segments);
        for (int segment = 1; segment <= segments; segment++) {
            int from = records.putInt(0x4D52_4543).position();
            records.putInt(0).putLong(segment).putLong(Integer.MAX_VALUE).putLong(0);
            CRC32C checksum = new CRC32C();
            checksum.update(records.array(), from, records.position() - from);
            records.putInt((int) checksum.getValue());
        }
        return records.array();
    }

    /** A single node that stores values which imitate commit log records. */
    private static final class Replica {
        private final World world;
        private final List<Key> acknowledged = new ArrayList<>();
        private int starts;

        /**
         * Starts the node.
         *
         * @param crashPoint the number of the disk operation that cuts the power, counted from the first overwrite of a
         *     file, or 0 for none
         */
        Replica(long seed, Mutant mutant, int crashPoint) {
            world = new World(seed, WorldSettings.DEFAULT, given -> start(given, mutant, crashPoint), Transcript.NONE);
            world.addNode(NODE, "replica");
            world.publish(RingPlanner.first(16, 1, ThreeNodes.MEMBERS.subList(0, 1)));
            world.startAll();
        }

        private SimulatedProcess start(NodeEnvironment given, Mutant mutant, int crashPoint) throws Exception {
            starts++;
            return MurmurProcess.with(mutant, SimulationProfile.BRIEF)
                    .start(given.withDisk(new ForwardingDisk(given.disk()) {
                        @Override
                        public Appender overwrite(String name) throws IOException {
                            if (starts == 1) {
                                disk().crashInside(crashPoint);
                            }
                            return super.overwrite(name);
                        }
                    }));
        }

        SimulatedDisk disk() {
            return world.disk(NODE);
        }

        List<?> violations() {
            return world.violations();
        }

        void writeUntil(BooleanSupplier isDone) {
            for (int writes = 0; !isDone.getAsBoolean(); writes++) {
                assertThat(writes).isLessThan(100);
                write();
            }
        }

        void writeUntilRestart() {
            writeUntil(() -> starts > 1 || !world.isUp(NODE));
            world.start(NODE);
        }

        /** Writes a new key, and returns whether the node has acknowledged it. */
        boolean write() {
            Key key = Key.of(ClusterScenario.CACHE.name(), "key" + acknowledged.size());
            Cell cell = new Cell.Live(new Version(1, NODE), Cell.NEVER, FORGERIES);
            List<WriteOutcome> outcome =
                    call(key, (storage, callback) -> storage.write(key, cell, Durability.FSYNC, callback));
            return outcome.stream().anyMatch(WriteOutcome.Stored.class::isInstance) && acknowledged.add(key);
        }

        boolean hasAcknowledgedWrites() {
            return world.violations().isEmpty()
                    && acknowledged.stream().allMatch(key -> {
                        List<ReadOutcome> outcome = call(key, (storage, callback) -> storage.read(key, callback));
                        return ((ReadOutcome.Found) outcome.getFirst()).cell() != null;
                    });
        }

        /** Runs a storage operation and the flushes that it causes. Returns no outcome if the node crashes first. */
        private <T> List<T> call(Key key, BiConsumer<Storage, Consumer<T>> operation) {
            List<T> outcome = new ArrayList<>();
            world.runInProcess(NODE, process -> {
                Engine engine = ((MurmurProcess) process).engine();
                EngineShard shard = engine.shardOf(key);
                shard.loop().execute(() -> operation.accept(engine.store().shard(shard.index()), outcome::add));
            });
            world.run(Duration.ofMillis(50));
            return outcome;
        }
    }
}
