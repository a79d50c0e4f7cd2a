package io.murmur.cache.feed;

import static io.murmur.quorum.Bench.KEY;
import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.SELF;
import static io.murmur.quorum.Bench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.TrackingMessage.AsOf;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.cluster.message.TrackingMessage.Changes;
import io.murmur.cluster.message.TrackingMessage.Held;
import io.murmur.cluster.message.TrackingMessage.SlotRange;
import io.murmur.cluster.message.TrackingMessage.Track;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.quorum.Bench;
import io.murmur.quorum.HandTime;
import io.murmur.quorum.Layouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 and what it reads from the reports of nodes 1, 2 and 3, which own all keys and have one shard each. */
class ReportedReadsTest {

    private static final Cell.Live FIRST = Bench.live(1, "first");
    private static final Cell.Live NEXT = Bench.live(2, "next");
    private static final Duration PATIENCE = Duration.ofMillis(50);

    private final HandTime time = new HandTime();
    private final Map<NodeId, Long> reports = new HashMap<>();
    private final List<Optional<Value>> read = new ArrayList<>();
    private Ring ring = Layouts.ring(3);
    private Track asked = new Track(0, List.of(), true, 0);

    private final ChangeTracker tracker = new ChangeTracker(
            SELF,
            time.clock(0),
            time,
            (to, message) -> asked = (Track) message,
            new Random(1),
            () -> ring,
            node -> false,
            Caches.of(Map.of("cache", Bench.CACHE)),
            true);

    @BeforeEach
    void track() {
        tracker.track("cache", () -> {});
        answer(SELF, SECOND, THIRD);
    }

    private void report(NodeId owner, AsOf asOf, Change... changes) {
        long number = reports.merge(owner, 1L, Long::sum) - 1;
        tracker.receive(owner, new Changes(asked.id(), owner.low(), 0, 1, number, List.of(changes), List.of(), asOf));
    }

    private AsOf now(SlotRange... doubted) {
        return new AsOf(asked.question(), ring.epoch(), List.of(doubted));
    }

    private void answer(NodeId... owners) {
        List.of(owners).forEach(owner -> report(owner, now()));
    }

    private static Change holding(Key key, Cell cell, boolean isSent) {
        return new Change(key, cell.version(), new Held(Digest.of(cell).checksum(), isSent ? cell : null));
    }

    /** The first one sends the cell. */
    private void hold(Cell cell, NodeId... owners) {
        for (NodeId owner : owners) {
            report(owner, now(), holding(KEY, cell, owner.equals(owners[0])));
        }
    }

    private void beginToRead() {
        read.clear();
        tracker.read(values -> read.add(values.of(KEY)));
    }

    private Optional<Value> read() {
        beginToRead();
        answer(SELF, SECOND, THIRD);
        assertThat(read).hasSize(1);
        return read.getFirst();
    }

    private static Value found(Cell.Live cell, int owners) {
        return new Value(cell, cell.version(), owners);
    }

    @Test
    void whatAMajorityHoldsIsRead() {
        assertThat(read()).isEmpty();
        hold(FIRST, SELF);
        assertThat(read()).isEmpty();
        hold(FIRST, THIRD);
        assertThat(read()).contains(found(FIRST, 2));
        hold(NEXT, SELF, SECOND, THIRD);
        assertThat(read()).contains(found(NEXT, 3));
    }

    @Test
    void deletedAndExpiredValuesAreReadAsNothing() {
        Cell deleted = new Cell.Tombstone(FIRST.version());
        hold(deleted, SELF, SECOND);
        assertThat(read()).contains(new Value(null, FIRST.version(), 2));

        Cell.Live brief = new Cell.Live(NEXT.version(), time.clock(0).wallMillis() + 100, NEXT.value());
        hold(brief, SELF, SECOND);
        assertThat(read()).contains(found(brief, 2));
        time.pass(Duration.ofMillis(100));
        assertThat(read()).contains(new Value(null, NEXT.version(), 2));
    }

    /** The follower may have read the newer cell already. */
    @Test
    void reportsFromBeforeTheQuestionDoNotCount() {
        hold(FIRST, SELF, SECOND, THIRD);
        AsOf before = now();
        beginToRead();
        answer(SELF);
        report(SECOND, before);
        report(THIRD, before);
        assertThat(read).isEmpty();

        time.pass(PATIENCE);

        assertThat(read).containsExactly(Optional.empty());
    }

    @Test
    void anOwnerThatIsSilentIsDoneWithout() {
        hold(FIRST, SELF, SECOND, THIRD);
        beginToRead();
        answer(SELF, THIRD);
        time.pass(PATIENCE);
        answer(SECOND);

        assertThat(read).containsExactly(Optional.of(found(FIRST, 2)));
        beginToRead();
        answer(SELF, THIRD);
        assertThat(read).as("at once the next time").containsExactly(Optional.of(found(FIRST, 2)));

        time.pass(Duration.ofMillis(1_001));
        beginToRead();
        answer(SELF, THIRD);
        assertThat(read).as("it is waited for again").isEmpty();
    }

    @Test
    void anOwnerThatHasTakenAnythingSinceDoesNotCount() {
        hold(FIRST, SELF, SECOND);
        report(SECOND, now(), new Change(KEY, FIRST.version()));

        assertThat(read()).isEmpty();
    }

    @Test
    void cellsOfOneVersionThatDifferDoNotCountTogether() {
        hold(FIRST, SELF);
        hold(Bench.live(1, "other"), SECOND);

        assertThat(read()).isEmpty();
    }

    @Test
    void nothingIsReadWhileNoOwnerHasSentTheCell() {
        hold(FIRST, SELF, SECOND);
        report(SECOND, now(), holding(KEY, NEXT, false));
        report(THIRD, now(), holding(KEY, NEXT, false));

        assertThat(read()).isEmpty();
    }

    /** As after a clear. */
    @Test
    void whatIsTakenBackDoesNotCountAndWhatIsWrittenLaterDoes() {
        hold(FIRST, SELF, SECOND);
        report(SECOND, now(new SlotRange(KEY.slot() + 1, KEY.slot() + 2)));
        assertThat(read()).isPresent();
        report(SECOND, now(new SlotRange(KEY.slot() - 1, KEY.slot())));
        assertThat(read()).isEmpty();

        hold(NEXT, SELF, SECOND);
        assertThat(read()).contains(found(NEXT, 2));
    }

    @Test
    void aReportTakesBackItsOwnChangesToo() {
        report(SELF, now(new SlotRange(KEY.slot(), KEY.slot())), holding(KEY, FIRST, true));
        hold(FIRST, SECOND);

        assertThat(read()).isEmpty();
    }

    @Test
    void nothingFromBeforeAMissingReportCounts() {
        hold(FIRST, SELF, SECOND);
        reports.merge(SECOND, 1L, Long::sum);

        assertThat(read()).isEmpty();
    }

    @Test
    void ownersThatGoByAnotherRingDoNotCount() {
        hold(FIRST, SELF, SECOND);
        beginToRead();
        report(SECOND, new AsOf(asked.question(), ring.epoch() + 1, List.of()));
        answer(SELF, THIRD);

        assertThat(read).containsExactly(Optional.empty());
    }

    @Test
    void nothingIsReadByTheOwnersOfAFormerRingNorWhileAPartitionMoves() {
        hold(FIRST, SELF, SECOND, THIRD);
        ring = Layouts.moving(ring.epoch() + 1, Layouts.members(4), Layouts.nodes(1, 2, 3), Layouts.nodes(1, 2, 4));
        assertThat(read()).isEmpty();

        hold(NEXT, SELF, SECOND, THIRD);
        assertThat(read()).isEmpty();
    }

    @Test
    void cellsAreKeptWithinABoundAndForASecond() {
        Cell.Live large = new Cell.Live(FIRST.version(), Cell.NEVER, new byte[1 << 20]);
        for (int key = 0; key < 32; key++) {
            report(SELF, now(), holding(Key.of("cache", "large-" + key), large, true));
        }
        hold(FIRST, SELF, SECOND);
        assertThat(read()).isEmpty();

        time.pass(Duration.ofMillis(1_100));
        hold(NEXT, SELF, SECOND);
        assertThat(read()).contains(found(NEXT, 2));
    }
}
