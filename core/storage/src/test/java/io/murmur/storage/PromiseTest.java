package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.StorageFault;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the highest promised Paxos timestamp survives crashes and the deletion of log segments. */
class PromiseTest {

    private SeededStore bench;

    @BeforeEach
    void open() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1));
    }

    private PromiseOutcome promise(long timestamp) {
        List<PromiseOutcome> outcomes = new ArrayList<>();
        bench.threads.shard(0).execute(() -> bench.store.shard(0).promise(timestamp, outcomes::add));
        bench.threads.runUntil(() -> !outcomes.isEmpty());
        return outcomes.get(0);
    }

    @Test
    void highestPromiseIsInitiallyZero() throws IOException {
        bench.write(key(1), live(1_000, 10));
        bench.powerCut();

        assertThat(bench.store.greatestPromise()).isZero();
        assertThat(bench.store.greatestTimestamp()).isEqualTo(1_000);
    }

    @Test
    void highestPromiseSurvivesPowerFailure() throws IOException {
        bench.write(key(1), live(1_000, 10));
        assertThat(promise(5_000)).isEqualTo(new PromiseOutcome.Recorded());
        assertThat(promise(3_000)).isEqualTo(new PromiseOutcome.Recorded());

        bench.powerCut();

        assertThat(bench.store.greatestPromise()).isEqualTo(5_000);
        assertThat(bench.store.greatestTimestamp()).isEqualTo(5_000);
    }

    @Test
    void promiseSurvivesSegmentDeletion() throws IOException {
        promise(1L << 40);
        String first = bench.files("log", ".log").get(0);
        for (int number = 0; bench.files("log", ".log").contains(first); number++) {
            bench.write(key(number), live(1_000 + number, 500));
            bench.threads.runUntilIdle();
        }

        bench.powerCut();
        bench.powerCut();

        assertThat(bench.store.greatestPromise()).isEqualTo(1L << 40);
    }

    @Test
    void rejectsPromisesAbovePendingBytesLimit() {
        List<PromiseOutcome> outcomes = new ArrayList<>();
        long limit = TestSettings.tiny(1).maxPendingBytes();
        bench.threads.shard(0).execute(() -> {
            for (long timestamp = 1; timestamp <= limit; timestamp++) {
                bench.store.shard(0).promise(timestamp, outcomes::add);
            }
        });
        bench.threads.runUntil(() -> outcomes.size() == limit);

        assertThat(outcomes).contains(new PromiseOutcome.Recorded());
        assertThat(outcomes)
                .filteredOn(PromiseOutcome.Refused.class::isInstance)
                .hasSizeGreaterThan((int) limit / 2)
                .allMatch(refused -> ((PromiseOutcome.Refused) refused).fault() == StorageFault.OVERLOADED);
    }

    @Test
    void rejectsPromiseWhenDiskIsFull() throws IOException {
        bench.disk.setFull(true);

        assertThat(promise(5_000))
                .isInstanceOfSatisfying(
                        PromiseOutcome.Refused.class,
                        refused -> assertThat(refused.fault()).isEqualTo(StorageFault.DISK_FULL));
    }
}
