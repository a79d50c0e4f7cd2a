package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.storage.file.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that a node writes a commit log that 0.2.0-rc.1 can read until the upgrade is finalized. */
class LogVersionTest {

    private static final NodeId NODE = ThreeNodes.MEMBERS.getFirst().id();
    private static final int SALT_OFFSET = 8;

    @ParameterizedTest
    @EnumSource(names = {"NONE", "RECYCLE_BEFORE_UPGRADE"})
    void writesNoSaltBeforeVersionFive(Mutant mutant) throws IOException {
        assertThat(saltOfNewSegment(ClusterVersion.V4, mutant) == 0).isEqualTo(mutant == Mutant.NONE);
    }

    @Test
    void saltsSegmentsFromVersionFive() throws IOException {
        assertThat(saltOfNewSegment(ClusterVersion.V5, Mutant.NONE)).isNotZero();
    }

    private static int saltOfNewSegment(int version, Mutant mutant) throws IOException {
        World world = new World(
                1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
        ThreeNodes.MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
        world.publish(ThreeNodes.RING.withVersion(version));
        world.startAll();

        world.runInProcess(
                NODE,
                process -> ((MurmurProcess) process).engine().store().shard(0).promise(1, outcome -> {}));
        world.run(Duration.ofSeconds(1));

        SimulatedDisk disk = world.disk(NODE);
        ByteBuffer segment =
                ByteBuffer.wrap(DiskFiles.readAll(disk, disk.list("log").getLast()));
        return segment.getInt(SALT_OFFSET);
    }
}
