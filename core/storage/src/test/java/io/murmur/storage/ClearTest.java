package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a mark says is cleared is not there any more, and does not come back. */
class ClearTest {

    private static final NodeId NODE = new NodeId(1, 2);
    private static final int HALF = Slots.COUNT / 2;
    private static final Key MARK = ClearMark.key("cache", 0, HALF - 1);

    /** The first is in the slots that are cleared, the second is not, the third is in another cache. */
    private static final Key CLEARED = keyIn("cache", 0, HALF - 1);

    private static final Key BESIDE = keyIn("cache", HALF, Slots.COUNT - 1);
    private static final Key OTHER = new Key("other", CLEARED.bytes());

    private SeededStore bench;

    @BeforeEach
    void open() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1).withPurgeInterval(Duration.ofSeconds(1)));
    }

    private static Key keyIn(String cache, int first, int last) {
        int number = 0;
        Key key = Key.of(cache, "key");
        while (key.slot() < first || key.slot() > last) {
            key = Key.of(cache, "key" + ++number);
        }
        return key;
    }

    private static Version version(long moment) {
        return new Version(moment << 16, NODE);
    }

    private static Cell live(long moment) {
        return new Cell.Live(version(moment), Cell.NEVER, new byte[100]);
    }

    private static Cell tombstone(long moment) {
        return new Cell.Tombstone(version(moment));
    }

    private void clear(long moment) {
        Cell mark = ClearMark.cell(version(moment));
        assertThat(bench.write(MARK, mark)).isEqualTo(new WriteOutcome.Held(mark));
    }

    private @Nullable Cell read(Key key) {
        return ((ReadOutcome.Found) bench.read(key)).cell();
    }

    /** Of another cache, so many that all before is in tables, and merged with more. */
    private void fillUp(int number) {
        for (int i = 0; i < 60; i++) {
            bench.write(Key.of("filler", "key" + (number + i)), live(1));
        }
        bench.threads.runUntilIdle();
    }

    @Test
    void allThatIsNotNewerIsGoneFromReadsAndScansAndStaysSoAfterRestarts() throws IOException {
        bench.write(CLEARED, live(10));
        bench.write(BESIDE, live(10));
        bench.write(OTHER, live(10));

        clear(20);

        for (int life = 0; life < 4; life++) {
            assertThat(read(CLEARED)).as("as deleted by the clear").isEqualTo(tombstone(20));
            assertThat(read(BESIDE)).isEqualTo(live(10));
            assertThat(read(OTHER)).isEqualTo(live(10));
            assertThat(bench.scanAll())
                    .extracting(Entry::key)
                    .contains(MARK, BESIDE, OTHER)
                    .doesNotContain(CLEARED);
            // First the log tells of the mark, then a table, then one that it was merged into.
            fillUp(100 * life);
            bench.powerCut();
        }
    }

    @Test
    void whatIsNewerIsHeldAndWhatComesLateIsNot() {
        clear(20);

        assertThat(bench.write(CLEARED, live(19))).isEqualTo(new WriteOutcome.Held(tombstone(20)));
        assertThat(read(CLEARED)).isEqualTo(tombstone(20));
        assertThat(bench.write(CLEARED, tombstone(20)))
                .as("what others are told to hold is held")
                .isEqualTo(new WriteOutcome.Held(tombstone(20)));
        assertThat(bench.write(CLEARED, live(21))).isEqualTo(new WriteOutcome.Held(live(21)));
        assertThat(read(CLEARED)).isEqualTo(live(21));
        assertThat(bench.write(CLEARED, live(15))).isEqualTo(new WriteOutcome.Held(live(21)));
    }

    /** As it sees the writes of its own key that came before it. */
    @Test
    void aReadSeesTheClearThatCameBeforeItThoughThatIsNotDurableYet() {
        bench.write(CLEARED, live(10));
        List<ReadOutcome> answers = new ArrayList<>();

        bench.threads.shard(0).execute(() -> {
            Storage storage = bench.store.shard(0);
            storage.write(MARK, ClearMark.cell(version(20)), Durability.FSYNC, ignored -> {});
            assertThat(storage.readAtOnce(CLEARED)).isNull();
            storage.read(CLEARED, answers::add);
        });
        bench.threads.runUntilIdle();

        assertThat(answers).containsExactly(new ReadOutcome.Found(tombstone(20)));
        assertThat(read(CLEARED)).isEqualTo(tombstone(20));
    }

    @Test
    void aLateMarkClearsNothingThatIsNewer() {
        clear(20);
        bench.write(CLEARED, live(25));

        Cell late = ClearMark.cell(version(15));
        assertThat(bench.write(MARK, late)).isEqualTo(new WriteOutcome.Held(ClearMark.cell(version(20))));

        assertThat(read(CLEARED)).isEqualTo(live(25));
        assertThat(bench.write(CLEARED, live(18))).isEqualTo(new WriteOutcome.Held(live(25)));
    }

    @Test
    void behindThePurgeBoundaryAllOwnersKnowOfTheClearAndNothingStandsForIt() throws IOException {
        bench.write(CLEARED, live(10));
        clear(20);

        bench.raise(30);

        for (int life = 0; life < 2; life++) {
            assertThat(read(CLEARED)).isNull();
            assertThat(bench.scanAll()).extracting(Entry::key).containsExactly(MARK);
            bench.powerCut();
        }
    }

    @Test
    void anEvictionCountsHoweverOldItIs() throws IOException {
        bench.write(CLEARED, live(10));
        bench.write(BESIDE, live(12));
        bench.raise(30);

        bench.write(MARK, ClearMark.evicting(version(11).timestamp()));

        for (int life = 0; life < 2; life++) {
            assertThat(read(CLEARED))
                    .as("newer than what an owner holds that has missed the mark")
                    .isEqualTo(new Cell.Tombstone(new Version(version(11).timestamp(), NodeId.GREATEST)));
            assertThat(read(BESIDE)).isEqualTo(live(12));
            bench.powerCut();
        }
    }

    @Test
    void theBytesOfWhatWasClearedLeaveTheTables() {
        for (int i = 0; i < 400; i++) {
            bench.write(Key.of("cache", "key" + i), live(10));
        }
        bench.threads.runUntilIdle();
        long before = bench.store.counters().tableBytes();

        clear(20);
        bench.write(ClearMark.key("cache", HALF, Slots.COUNT - 1), ClearMark.cell(version(20)));
        bench.purge();

        // The smallest table takes a mebibyte.
        assertThat(bench.store.counters().tableBytes()).isLessThan(before / 2);
        assertThat(bench.store.counters().purged()).isGreaterThan(300);
        assertThat(bench.scanAll()).hasSize(2);
    }

    @Test
    void aMarkThatIsBuriedClearsNothing() throws IOException {
        clear(20);
        bench.write(MARK, tombstone(25));

        for (int life = 0; life < 2; life++) {
            assertThat(bench.write(CLEARED, live(10 + life))).isEqualTo(new WriteOutcome.Held(live(10 + life)));
            assertThat(read(CLEARED)).isEqualTo(live(10 + life));
            bench.powerCut();
        }
    }
}
