package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.Manifest;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests how lookups are handed to the read threads and back. The test runs each worker itself. */
class SsTableReadsTest {

    private final SeededThreads shard = new SeededThreads(new Random(1), 1);
    private final Queue<Runnable> workers = new ArrayDeque<>();
    private final BackgroundJobs jobs = new BackgroundJobs();
    private final List<Object> results = new ArrayList<>();
    private final SsTableReads reads;

    SsTableReadsTest() throws IOException {
        Disk disk = new SimulatedDisk(new Random(1));
        StoreCounters counters = new StoreCounters();
        ProgressFile progress = new ProgressFile(disk);
        Manifest manifest = new Manifest(disk, TestSettings.FAIL_ON_FATAL, progress);
        SlotMetadata slots = SlotMetadata.open(disk, TestSettings.FAIL_ON_FATAL, progress, manifest.checkVersion());
        SsTableSet tables = SsTableSet.open(disk, manifest, counters, slots);
        StoreThreads threads =
                new StoreThreads(shard.log(), workers::add, shard.background(), List.of(shard.shard(0)), shard);
        DamageHandler damage = new DamageHandler(tables, slots, threads, jobs, counters, (first, last) -> {});
        reads = new SsTableReads(0, tables, threads, jobs, damage, shard);
    }

    @Test
    void lookupsOfOneIterationShareOneTaskInEachDirection() {
        submit(tables -> "a");
        submit(tables -> "b");
        shard.runUntilIdle();

        workers.remove().run();
        shard.step();

        assertThat(results).containsExactly("a", "b");
        assertThat(workers).isEmpty();
        assertThat(shard.step()).isFalse();
        assertThat(shard.pendingTimers()).isZero();
    }

    @Test
    void stalledLookupDelaysNeitherEarlierNorLaterOnes() {
        submit(tables -> "earlier");
        submit(tables -> {
            shard.advance(Duration.ofMillis(2));
            runWorker();
            assertThat(results).containsExactly("earlier", "later");
            return "stalled";
        });
        submit(tables -> "later");

        runWorker();

        assertThat(results).containsExactly("earlier", "later", "stalled");
    }

    @Test
    void lookupThatWaitedForTheDiskAddsWorkers() {
        submit(tables -> {
            shard.advance(Duration.ofNanos(100_000));
            return "cold";
        });
        submit(tables -> workers.size() + " more workers");
        submit(tables -> "last");

        runWorker();

        assertThat(results).containsExactly("cold", "2 more workers", "last");
    }

    @Test
    void throwingCallbackDoesNotAffectOtherLookups() {
        reads.submitLookup(
                tables -> "a",
                result -> {
                    throw new IllegalStateException("injected fault");
                },
                (fault, detail) -> {});
        submit(tables -> "b");

        assertThatIllegalStateException().isThrownBy(this::runWorker);
        shard.runUntilIdle();

        assertThat(results).containsExactly("b");
    }

    @Test
    void rejectsLookupsThatHaveNotStartedWhenTheStoreCloses() {
        submit(tables -> "a");

        jobs.close();
        shard.runUntilIdle();

        assertThat(results).containsExactly(StorageFault.STOPPED);
    }

    private void submit(SsTableReads.Read<String> read) {
        reads.submitLookup(read, results::add, (fault, detail) -> results.add(fault));
    }

    private void runWorker() {
        shard.runUntilIdle();
        workers.remove().run();
        shard.runUntilIdle();
    }
}
