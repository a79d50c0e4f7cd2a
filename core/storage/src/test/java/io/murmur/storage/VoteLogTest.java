package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static io.murmur.storage.StorageContract.tombstone;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VoteLog.Recovered;
import io.murmur.spi.VotedKey;
import io.murmur.storage.sstable.SsTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the votes of transactions in a single-shard store. */
class VoteLogTest {

    private static final PromiseOutcome RECORDED = new PromiseOutcome.Recorded();
    private static final Cell OLD = live(10, 20);
    private static final Cell NEW = live(20, 20);
    private static final Version ID = NEW.version();
    private static final VoteHeader IMPLICIT =
            new VoteHeader(ID, key(0), Consistency.SERIAL, List.of(ID.node()), List.of(0, 64));
    private static final VoteHeader EXPLICIT =
            new VoteHeader(ID, key(0), Consistency.LOCAL_SERIAL, List.of(), List.of());
    private static final VotedKey WRITTEN = VotedKey.logged(key(1), NEW);
    private static final VotedKey READ = VotedKey.logged(key(2), null);

    private SeededStore bench = new SeededStore(TestSettings.tiny(1));

    VoteLogTest() throws IOException {}

    private void run(Consumer<VoteLog> task) {
        bench.threads.shard(0).execute(() -> task.accept(bench.store.shard(0).votes()));
        bench.threads.runUntilIdle();
    }

    private PromiseOutcome vote(VoteHeader header, VotedKey... keys) {
        List<PromiseOutcome> outcomes = new ArrayList<>();
        run(votes -> votes.add(header, List.of(keys), outcomes::add));
        return outcomes.getFirst();
    }

    /** Makes the outcomes durable. */
    private PromiseOutcome sync() {
        List<PromiseOutcome> outcomes = new ArrayList<>();
        run(votes -> bench.store.shard(0).promise(1, outcomes::add));
        return outcomes.getFirst();
    }

    private List<Recovered> restart() throws IOException {
        bench.powerCut();
        return bench.store.shard(0).votes().recovered();
    }

    private void assertStored(Key key, @Nullable Cell cell) {
        assertThat(bench.read(key)).isEqualTo(new ReadOutcome.Found(cell));
    }

    /** Writes other keys until all current log segments are deleted. */
    private void replaceSegments() {
        String last = bench.files("log", ".log").getLast();
        for (int i = 100; bench.files("log", ".log").contains(last); i++) {
            assertThat(i).as("writes until the segment is deleted").isLessThan(200);
            bench.write(key(i), live(i, 200));
            bench.threads.runUntilIdle();
        }
    }

    private static @Nullable StorageFault faultOf(PromiseOutcome outcome) {
        return outcome instanceof PromiseOutcome.Refused refused ? refused.fault() : null;
    }

    @Test
    void voteIsInvisibleUntilItsCommit() throws IOException {
        bench.write(key(1), OLD);
        assertThat(vote(IMPLICIT, WRITTEN, READ)).isEqualTo(RECORDED);
        assertStored(key(1), OLD);

        assertThat(restart()).containsExactly(new Recovered(IMPLICIT, List.of(WRITTEN, READ), false));
        assertThat(bench.scanAll()).containsExactly(new Storage.KeyedCell(key(1), OLD));

        run(votes -> {
            votes.commit(ID);
            assertThat(bench.store.shard(0).readFromMemory(key(1))).isEqualTo(new ReadOutcome.Found(NEW));
        });
        assertStored(key(2), null);
    }

    @Test
    void commitKeepsNewerCell() {
        vote(IMPLICIT, WRITTEN);
        bench.fill(50, 30);

        run(votes -> votes.commit(ID));

        assertStored(key(1), live(31, 100));
    }

    @Test
    void removedVoteLeavesNothing() throws IOException {
        vote(IMPLICIT, WRITTEN, READ);
        run(votes -> votes.remove(ID));
        sync();

        assertThat(restart()).isEmpty();
        assertThat(bench.scanAll()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void voteOutlivesItsSegment(boolean isCommitted) throws IOException {
        vote(IMPLICIT, WRITTEN);
        if (isCommitted) {
            run(votes -> votes.commit(ID));
        }

        replaceSegments();

        assertThat(restart())
                .containsExactly(
                        new Recovered(IMPLICIT, List.of(isCommitted ? WRITTEN.withCell(null) : WRITTEN), isCommitted));
        assertStored(key(1), isCommitted ? NEW : null);
    }

    @Test
    void memtableKeepsSegmentOfCommittedVote() throws IOException {
        Cell fillsSegment = live(20, 700);
        vote(EXPLICIT, WRITTEN.withCell(fillsSegment));
        sync();
        run(votes -> {
            votes.commit(ID);
            votes.remove(ID);
        });
        // A full segment starts a deletion.
        vote(IMPLICIT, VotedKey.logged(key(2), fillsSegment));
        assertThat(bench.files(SsTable.FOLDER, ".mapdb")).isEmpty();

        restart();

        assertStored(key(1), fillsSegment);
    }

    @Test
    void voteThatIsPendingDuringMoveKeepsItsSegment() throws IOException {
        VotedKey fillsSegment = VotedKey.logged(key(3), live(20, 700));
        vote(EXPLICIT, WRITTEN);
        ShardStore shard = (ShardStore) bench.store.shard(0);
        run(votes -> {
            votes.add(EXPLICIT, List.of(fillsSegment), outcome -> {});
            bench.threads.shard(0).execute(() -> shard.flushOlderThan(Long.MAX_VALUE, () -> {}));
        });

        assertThat(restart()).flatExtracting(Recovered::keys).containsExactly(WRITTEN, fillsSegment);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void voteDoesNotBlockPurging(boolean isRemoved) throws IOException {
        vote(IMPLICIT, WRITTEN);
        if (isRemoved) {
            run(votes -> votes.remove(ID));
        }
        String segment = bench.files("log", ".log").getLast();

        bench.raise(1);
        bench.purge();
        bench.purge();

        assertThat(bench.files("log", ".log")).doesNotContain(segment);
        assertThat(restart()).hasSize(isRemoved ? 0 : 1);
    }

    @Test
    void fullDiskRejectsOnlyVotesThatAddData() throws IOException {
        bench.write(key(1), OLD);
        bench.disk.fillUpTo(bench.disk.totalBytes() / 40);
        bench.store.checkDiskSpace();

        assertThat(faultOf(vote(IMPLICIT, WRITTEN, READ))).isEqualTo(StorageFault.DISK_FULL);
        assertThat(vote(IMPLICIT, WRITTEN.withCell(tombstone(20)), READ)).isEqualTo(RECORDED);

        bench.disk.fillUpTo(bench.disk.totalBytes() / 200);
        run(votes -> votes.commit(ID));
        assertThat(sync()).isEqualTo(RECORDED);
        assertThat(restart()).extracting(Recovered::isCommitted).containsExactly(true);
        assertStored(key(1), tombstone(20));
    }

    @Test
    void rejectedVoteDoesNotRemoveOthersInItsSlot() throws IOException {
        VotedKey removal = VotedKey.logged(Key.of("default", "{a}2"), tombstone(20));
        bench.disk.fillUpTo(bench.disk.totalBytes() / 40);
        bench.store.checkDiskSpace();
        List<PromiseOutcome> outcomes = new ArrayList<>();

        run(votes -> {
            votes.add(EXPLICIT, List.of(VotedKey.logged(Key.of("default", "{a}1"), NEW)), outcomes::add);
            votes.add(EXPLICIT, List.of(removal), outcomes::add);
        });
        sync();

        assertThat(outcomes).map(VoteLogTest::faultOf).containsExactly(StorageFault.DISK_FULL, null);
        assertThat(restart()).flatExtracting(Recovered::keys).containsExactly(removal);
    }

    @Test
    void unwritableLogQueuesOnlyALimitedNumberOfVotes() {
        bench.disk.fillUpTo(0);
        bench.store.checkDiskSpace();
        for (int i = 0; i <= ShardVotes.MAX_RETRIED_OUTCOMES; i++) {
            vote(IMPLICIT, WRITTEN);
        }
        List<PromiseOutcome> outcomes = new ArrayList<>();

        run(votes -> {
            votes.add(IMPLICIT, List.of(WRITTEN), outcomes::add);
            assertThat(outcomes)
                    .as("before the log is asked")
                    .map(VoteLogTest::faultOf)
                    .containsExactly(StorageFault.DISK_FULL);
        });

        bench.disk.deleteForeignFiles();
        bench.store.checkDiskSpace();
        assertThat(sync()).isEqualTo(RECORDED);
        assertThat(vote(IMPLICIT, WRITTEN)).isEqualTo(RECORDED);
    }

    @Test
    void failedLogWriteLosesNoOutcome() throws IOException {
        vote(EXPLICIT, WRITTEN);
        run(votes -> {
            votes.commit(ID);
            votes.remove(ID);
        });

        bench.faults.failNextAppend("log");
        assertThat(faultOf(sync())).isEqualTo(StorageFault.DISK_FULL);
        assertThat(sync()).isEqualTo(RECORDED);

        assertThat(restart()).isEmpty();
        assertStored(key(1), NEW);
    }

    @Test
    void damagedLogKeepsReadableCommitsButNoVotes() throws IOException {
        bench = new SeededStore(TestSettings.logOnly());
        bench.write(key(3), live(10, 200));
        vote(IMPLICIT, WRITTEN);
        run(votes -> votes.commit(ID));
        Cell open = live(30, 20);
        vote(new VoteHeader(open.version(), key(0), Consistency.SERIAL, List.of(), List.of()), READ.withCell(open));
        bench.disk.flipBit(bench.files("log", ".log").getFirst(), 150, 0);

        assertThat(restart()).isEmpty();
        assertThat(restart()).isEmpty();

        assertThat(bench.store.shard(0).isDamaged(key(2).slot())).isTrue();
        run(votes -> bench.store.rebuild(0).markRebuilt(0, Slots.COUNT - 1, () -> {}));
        assertThat(bench.scanAll()).containsExactly(new Storage.KeyedCell(key(1), NEW));
    }
}
