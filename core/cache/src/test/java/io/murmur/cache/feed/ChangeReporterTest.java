package io.murmur.cache.feed;

import static io.murmur.quorum.Bench.KEY;
import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.CacheBench;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.cluster.message.TrackingMessage.Changes;
import io.murmur.cluster.message.TrackingMessage.Held;
import io.murmur.cluster.message.TrackingMessage.SlotRange;
import io.murmur.cluster.message.TrackingMessage.Track;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.paxos.GroupLock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What node 1, the first of the owners 1, 2 and 3, reports to nodes with followers. */
class ChangeReporterTest {

    private static final NodeId NO_OWNER = Layouts.node(4);
    private static final Cell.Live CELL = Bench.live(Bench.WALL_MILLIS, "value");
    private static final Change UNSAID = new Change(KEY, CELL.version());

    private final CacheBench bench = new CacheBench(Layouts.owning(7, Layouts.members(4), Layouts.nodes(1, 2, 3)));
    private final ChangeReporter reporter = bench.cache.changeReporter();
    private long questions;

    /** Returns the report that answers a question. */
    private Changes ask(NodeId node) {
        reporter.receive(node, new Track(1, List.of("cache"), true, ++questions));
        return bench.sentTo(node, Changes.class).getLast();
    }

    private Changes reportOf(Runnable change) {
        ask(SELF);
        change.run();
        return ask(SELF);
    }

    @Test
    void oneOwnerSendsTheCellAndTheOthersItsChecksum() {
        List.of(SELF, SECOND, NO_OWNER).forEach(this::ask);
        reporter.changed(KEY, null, CELL);

        int checksum = Digest.of(CELL).checksum();
        assertThat(ask(SELF).changes()).containsExactly(new Change(KEY, CELL.version(), new Held(checksum, CELL)));
        assertThat(ask(SECOND).changes()).containsExactly(new Change(KEY, CELL.version(), new Held(checksum, null)));
        assertThat(ask(NO_OWNER).changes())
                .isEqualTo(bench.sentTo(SELF, Changes.class).getLast().changes());
    }

    @Test
    void nodesWhoseClientsKeepValuesAreToldOfVersionsAlone() {
        reporter.receive(SECOND, new Track(1, List.of("cache"), false, 1));
        reporter.changed(KEY, null, CELL);
        reporter.changed(0, 1);
        bench.pass(Duration.ofMillis(1));

        Changes report = bench.sentTo(SECOND, Changes.class).getLast();
        assertThat(report.changes()).containsExactly(UNSAID);
        assertThat(report.asOf().doubted()).isEmpty();
    }

    @Test
    void aReportNamesTheLatestQuestionAndTheRing() {
        questions = 5;
        ask(SECOND);
        questions = 2;

        assertThat(ask(SECOND).asOf()).isEqualTo(new TrackingMessage.AsOf(6, 7, List.of()));
    }

    @Test
    void whatAReadMayNotFindIsNotSaidToBeHeld() {
        assertThat(reportOf(() -> reporter.overwritten(KEY, CELL, false)).changes())
                .containsExactly(UNSAID);
    }

    @Test
    void neitherAreLongValuesAndLocks() {
        for (byte[] value : List.of(new byte[5_000], new GroupLock(CELL.version(), null).value())) {
            Cell cell = new Cell.Live(CELL.version(), Cell.NEVER, value);
            assertThat(reportOf(() -> reporter.changed(KEY, null, cell)).changes())
                    .containsExactly(UNSAID);
        }
    }

    @Test
    void neitherIsWhatAnAtomicOperationMayMiss() {
        bench.receive(
                SECOND,
                new PeerRequest.Prepare(
                        1,
                        bench.ring.since(bench.ring.partitionOf(KEY.slot())),
                        bench.inFiveSeconds(),
                        KEY,
                        CELL.version().later(1),
                        null,
                        List.of()));
        bench.shard.promises().writing(KEY, CELL.version());

        assertThat(reportOf(() -> reporter.changed(KEY, null, CELL)).changes()).containsExactly(UNSAID);
    }

    @Test
    void whatIsNoChangeButIsReadOtherwiseTakesBackItsSlots() {
        Cell ghost = new Cell.Live(CELL.version().later(1), Cell.ghostExpiry(CELL.version()), new byte[0]);
        Changes report = reportOf(() -> {
            reporter.changed(KEY, CELL, ghost);
            reporter.changed(KEY, CELL, Bench.live(Bench.WALL_MILLIS, "valuf"));
            reporter.changed(3, 9);
        });

        SlotRange own = new SlotRange(KEY.slot(), KEY.slot());
        assertThat(report.changes()).isEmpty();
        assertThat(report.asOf().doubted()).containsExactly(own, own, new SlotRange(3, 9));
        assertThat(ask(SELF).asOf().doubted()).isEmpty();
    }

    @Test
    void whenThatIsTooMuchForAReportAllSlotsAreTakenBack() {
        Changes report = reportOf(() -> {
            for (int slot = 0; slot <= TrackingMessage.MAX_CHANGES; slot++) {
                reporter.changed(slot, slot);
            }
        });

        assertThat(report.asOf().doubted())
                .hasSize(TrackingMessage.MAX_CHANGES)
                .contains(new SlotRange(0, Slots.COUNT - 1));
    }
}
