package io.murmur.scenarios;

import static io.murmur.scenarios.ChangingCluster.ABSENT;
import static io.murmur.scenarios.ChangingCluster.CACHE;
import static io.murmur.scenarios.ChangingCluster.NEWCOMER;
import static io.murmur.scenarios.ChangingCluster.node;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a replacement whose partitions go straight to SSTables gets all writes, whichever node crashes. */
class BulkCatchUpTest {

    /** Half of the keys are in the first slot of the ring, so that the first partition is copied without digests. */
    private static final List<Key> KEYS = IntStream.range(0, 600)
            .mapToObj(i -> Key.of(CACHE, (i % 2 == 0 ? "{06S}" : "") + i))
            .toList();

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 9})
    void replacementHasAllWritesAfterCrashDuringCopy(int crashed) {
        assertThat(KEYS.getFirst().slot()).isZero();
        ChangingCluster cluster = startReplacement(Mutant.NONE);
        StoreCounters counters = countersOfNewcomer(cluster);
        cluster.await(() -> counters.get(StoreCounter.BULK_TABLES) > 0);
        assertThat(cluster.ring().transition()).isNotNull();

        cluster.world().crash(node(crashed));
        cluster.world().start(node(crashed));
        cluster.awaitStable(3);

        assertThat(keysAfterPowerLoss(cluster)).containsExactlyInAnyOrderElementsOf(KEYS);
    }

    @Test
    void deletionsDuringCopyAreNotUndone() {
        ChangingCluster cluster = startReplacement(Mutant.NONE);
        StoreCounters counters = countersOfNewcomer(cluster);
        List<Key> deleted = KEYS.subList(0, 200);

        for (List<Key> keys : Lists.partition(deleted, 20)) {
            assertThat(cluster.write(keys, ABSENT, Consistency.QUORUM)).isEqualTo(keys);
        }
        cluster.awaitStable(3);
        cluster.world().run(Duration.ofSeconds(15));

        assertThat(counters.get(StoreCounter.BULK_TABLES)).isGreaterThan(1);
        assertThat(keysAfterPowerLoss(cluster))
                .containsExactlyInAnyOrderElementsOf(KEYS.subList(deleted.size(), KEYS.size()));
    }

    @Test
    void copiedKeysAreDurableWhenTheReplacementEnds() {
        assertThat(keysAfterReplacement(Mutant.NONE)).containsExactlyInAnyOrderElementsOf(KEYS);
    }

    @Test
    void mutantLosesCopiedKeys() {
        assertThat(keysAfterReplacement(RepairMutants.REPORT_COPY_BEFORE_SSTABLE))
                .hasSizeLessThan(KEYS.size());
    }

    private static Set<Key> keysAfterReplacement(Mutant mutant) {
        ChangingCluster cluster = startReplacement(mutant);
        cluster.await(
                () -> cluster.ring().transition() == null && cluster.ring().member(NEWCOMER) != null);
        return keysAfterPowerLoss(cluster);
    }

    private static ChangingCluster startReplacement(Mutant mutant) {
        ChangingCluster cluster = new ChangingCluster(3, mutant);
        for (List<Key> keys : Lists.partition(KEYS, 20)) {
            assertThat(cluster.write(keys, 1, Consistency.QUORUM)).isEqualTo(keys);
        }
        cluster.world().kill(node(3));
        cluster.startNewcomer(node(3));
        return cluster;
    }

    private static StoreCounters countersOfNewcomer(ChangingCluster cluster) {
        List<StoreCounters> counters = new ArrayList<>();
        cluster.world()
                .runInProcess(
                        NEWCOMER,
                        process -> counters.add(
                                ((MurmurProcess) process).engine().store().counters()));
        cluster.await(() -> !counters.isEmpty());
        return counters.getFirst();
    }

    /** Returns the keys that have a value on the newcomer after a power loss, with no other node to repair it. */
    private static Set<Key> keysAfterPowerLoss(ChangingCluster cluster) {
        cluster.world().kill(node(1));
        cluster.world().kill(node(2));
        cluster.world().crash(NEWCOMER);
        cluster.world().start(NEWCOMER);
        cluster.world().run(Duration.ofSeconds(1));
        Set<Key> stored = new HashSet<>();
        Consumer<ScanOutcome> onPage = page -> ((ScanOutcome.CellPage) page)
                .entries().stream()
                        .filter(entry -> entry.cell() instanceof Cell.Live)
                        .forEach(entry -> stored.add(entry.key()));
        cluster.world()
                .runInProcess(
                        NEWCOMER,
                        process -> Objects.requireNonNull(process.replica())
                                .storages()
                                .forEach(storage -> storage.scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, onPage)));
        cluster.world().run(Duration.ofSeconds(5));
        return stored;
    }
}
