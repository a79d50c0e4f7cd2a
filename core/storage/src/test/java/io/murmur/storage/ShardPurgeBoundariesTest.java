package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import io.murmur.storage.compaction.TombstonePurge;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ShardPurgeBoundariesTest implements ShardPurgeBoundaries.Host {

    @Override
    public void whenAllDurable(Runnable callback) {
        callback.run();
    }

    @Override
    public void raised(int firstSlot, int lastSlot, long highest) {}

    @Test
    void onlyDamageMayLowerBoundary() throws IOException {
        SeededThreads threads = new SeededThreads(new Random(1), 1);
        SimulatedDisk disk = new SimulatedDisk(new Random(1));
        SlotMetadata metadata = SlotMetadata.open(disk, (reason, cause) -> {}, new ProgressFile(disk), false);
        ShardPurgeBoundaries boundaries = new ShardPurgeBoundaries(
                0,
                metadata,
                new SlotMetadataWriter(metadata, threads.threads(), new BackgroundJobs()),
                new TombstonePurge(new RangeTombstoneIndex()),
                threads.threads(),
                slot -> true,
                this);
        boundaries.raise(0, 0, 2_000, () -> {});
        threads.runUntilIdle();
        assertThat(boundaries.of(0)).isEqualTo(2_000);

        metadata.markDamaged(0, 0, "planted");
        boundaries.raise(0, 0, 1_000, () -> {});
        threads.runUntilIdle();

        // The slot serves again, although the shard has not reset its boundary.
        metadata.resetRebuildState();
        metadata.markRebuilt(0, 0, slot -> true, () -> {});
        metadata.resumeServing(0, 0, slot -> true);
        boundaries.raise(0, 0, 1_000, () -> {});
        assertThatThrownBy(threads::runUntilIdle).isInstanceOf(InvariantError.class);
    }
}
