package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VotedKey;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the intents of format 7 become votes, even if the node crashes during their conversion. */
class Format7IntentsTest {

    private static final Version ID = live(15, 0).version();
    private static final Key RECORD = key(0);
    private static final Cell PREVIOUS = live(10, 20);
    private static final Cell NEXT = live(20, 30);

    private static Cell intent(@Nullable Cell previous, @Nullable Cell next) {
        WireWriter out = new WireWriter();
        CellCodec.writeVersion(out, ID);
        CellCodec.writeKey(out, RECORD);
        CellCodec.writeCell(out, previous);
        CellCodec.writeCell(out, next);
        return new Cell.Live(NEXT.version(), Cell.NEVER, new TypedValue(TypedValue.Kind.LOCK, out.finish()));
    }

    /** Stores intents to change key 1, create key 2 and delete key 3, and one that has been resolved in key 4. */
    private static SeededStore storeWithIntents(long seed) throws IOException {
        SeededStore bench = new SeededStore(TestSettings.logOnly(), seed);
        bench.write(key(1), intent(PREVIOUS, NEXT));
        bench.write(key(2), intent(null, NEXT));
        bench.write(key(3), intent(PREVIOUS, null));
        bench.write(key(4), intent(PREVIOUS, NEXT));
        bench.write(key(4), live(21, 5));
        // These writes fill a tiny memtable during the replay.
        for (int i = 100; i < 110; i++) {
            bench.write(key(i), live(i, 100));
        }
        return bench;
    }

    /** Returns the lengths of the values of keys 1 to 4, with 0 for an absent one. */
    private static List<Integer> lengths(SeededStore bench) {
        return IntStream.rangeClosed(1, 4)
                .mapToObj(i -> ((ReadOutcome.Found) bench.read(key(i))).cell())
                .map(cell -> cell instanceof Cell.Live live ? live.value().length() : 0)
                .toList();
    }

    private static void assertConverted(SeededStore bench, boolean commits) throws IOException {
        VoteLog votes = bench.store.shard(0).votes();
        assertThat(votes.recovered()).singleElement().satisfies(vote -> {
            assertThat(vote.header()).isEqualTo(new VoteHeader(ID, RECORD, Consistency.SERIAL, List.of(), List.of()));
            assertThat(vote.keys()).extracting(VotedKey::key).containsExactlyInAnyOrder(key(1), key(2), key(3));
            assertThat(vote.isCommitted()).isFalse();
        });
        assertThat(lengths(bench)).containsExactly(20, 0, 20, 5);

        if (commits) {
            votes.commit(ID);
        }
        votes.remove(ID);
        bench.write(key(5), live(30, 1));
        bench.powerCut();

        assertThat(bench.store.shard(0).votes().recovered()).isEmpty();
        assertThat(lengths(bench)).isEqualTo(commits ? List.of(30, 30, 0, 5) : List.of(20, 0, 20, 5));
    }

    /** Like {@link #storeWithIntents}, but with SSTables that release 0.4.0 has written. */
    private static SeededStore recordedStore(long seed) throws IOException {
        Map<String, byte[]> files = new HashMap<>();
        try (ZipInputStream zip =
                new ZipInputStream(Format7IntentsTest.class.getResourceAsStream("/format7/intents.zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                files.put(entry.getName(), zip.readAllBytes());
            }
        }
        SeededStore bench = new SeededStore(TestSettings.logOnly(), seed);
        bench.disk.crash();
        bench.disk.restore(files);
        return bench;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void intentsBecomeVotesDespiteCrashAtAnyPoint(boolean areFlushed) throws IOException {
        int call = 0;
        for (boolean hasCrashed = true; hasCrashed; ) {
            call++;
            SeededStore bench = areFlushed ? recordedStore(call) : storeWithIntents(call);
            bench.disk.crash();
            bench.disk.crashInside(call);
            try {
                bench.start(TestSettings.tiny(1));
                hasCrashed = false;
            } catch (SimulatedCrash expected) {
                // The next start must convert the intents.
            }
            bench.disk.heal();
            bench.powerCut();
            assertConverted(bench, call % 2 == 0);
        }
        assertThat(call).isGreaterThan(5);
    }
}
