package io.murmur.engine.feed;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.CacheBench;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.Changes;
import io.murmur.peer.TrackingMessage.Purpose;
import io.murmur.peer.TrackingMessage.SlotRange;
import io.murmur.peer.TrackingMessage.StoredCell;
import io.murmur.peer.TrackingMessage.Track;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the change reports of node 1, the first of the replicas 1, 2 and 3. */
class ChangeReporterTest {

    private static final NodeId NON_REPLICA = Layouts.node(4);
    private static final Cell.Live CELL = ShardTestBench.live(ShardTestBench.WALL_MILLIS, "value");
    private static final Change VERSION_ONLY = new Change(KEY, CELL.version());

    private final CacheBench bench = new CacheBench(Layouts.owning(7, Layouts.members(4), Layouts.nodes(1, 2, 3)));
    private final ChangeReporter reporter = bench.cache.changeReporter();
    private long polls;

    /** Polls on behalf of a node, and returns the resulting report. */
    private Changes poll(NodeId node) {
        reporter.receive(node, new Track(1, List.of("cache"), Purpose.CHANGE_FEED, ++polls, List.of()), List.of());
        return bench.sentTo(node, Changes.class).getLast();
    }

    private Changes reportOf(Runnable change) {
        poll(SELF);
        change.run();
        return poll(SELF);
    }

    @Test
    void oneReplicaSendsCellAndOthersSendChecksum() {
        List.of(SELF, SECOND, NON_REPLICA).forEach(this::poll);
        reporter.changed(KEY, null, CELL);

        int checksum = Digest.of(CELL).checksum();
        assertThat(poll(SELF).changes())
                .containsExactly(new Change(KEY, CELL.version(), new StoredCell(checksum, CELL)));
        assertThat(poll(SECOND).changes())
                .containsExactly(new Change(KEY, CELL.version(), new StoredCell(checksum, null)));
        assertThat(poll(NON_REPLICA).changes())
                .isEqualTo(bench.sentTo(SELF, Changes.class).getLast().changes());
    }

    @Test
    void reportsOnlyVersionsForClientSideCaching() {
        reporter.receive(SECOND, new Track(1, List.of("cache"), Purpose.CLIENT_TRACKING, 1, List.of()), List.of());
        reporter.changed(KEY, null, CELL);
        reporter.changed(0, 1);
        bench.advance(Duration.ofMillis(1));

        Changes report = bench.sentTo(SECOND, Changes.class).getLast();
        assertThat(report.changes()).containsExactly(VERSION_ONLY);
        assertThat(report.asOf().staleSlots()).isEmpty();
    }

    @Test
    void reportIncludesLatestPollNumberAndEpoch() {
        polls = 5;
        poll(SECOND);
        polls = 2;

        assertThat(poll(SECOND).asOf()).isEqualTo(new TrackingMessage.AsOf(6, 7, List.of()));
    }

    @Test
    void omitsCellThatMayBeStaleOrHidden() {
        assertThat(reportOf(() -> reporter.overwritten(KEY, CELL, false)).changes())
                .containsExactly(VERSION_ONLY);
    }

    @Test
    void omitsLargeValue() {
        Cell cell = new Cell.Live(CELL.version(), Cell.NEVER, TypedValue.string(new byte[5_000]));

        assertThat(reportOf(() -> reporter.changed(KEY, null, cell)).changes()).containsExactly(VERSION_ONLY);
    }

    @Test
    void omitsUnsettledCell() {
        bench.receive(
                SECOND,
                new PeerRequest.Prepare(
                        1,
                        bench.ring.ownershipEpoch(bench.ring.partitionOf(KEY.slot())),
                        bench.inFiveSeconds(),
                        KEY,
                        CELL.version().later(1),
                        null,
                        List.of(),
                        null));
        Cell stored = bench.shard.promises().beforeWrite(KEY, CELL);

        assertThat(reportOf(() -> reporter.changed(KEY, null, stored)).changes())
                .containsExactly(VERSION_ONLY);
    }

    @Test
    void invalidatesSlotsWhenCellsDifferWithoutReportedChange() {
        Cell evictionTombstone = new Cell.Live(
                CELL.version().later(1), Cell.evictionTombstoneExpiry(CELL.version()), TypedValue.EVICTED);
        Changes report = reportOf(() -> {
            reporter.changed(KEY, CELL, evictionTombstone);
            reporter.changed(KEY, CELL, ShardTestBench.live(ShardTestBench.WALL_MILLIS, "valuf"));
            reporter.changed(3, 9);
        });

        SlotRange keySlot = new SlotRange(KEY.slot(), KEY.slot());
        assertThat(report.changes()).isEmpty();
        assertThat(report.asOf().staleSlots()).containsExactly(keySlot, keySlot, new SlotRange(3, 9));
        assertThat(poll(SELF).asOf().staleSlots()).isEmpty();
    }

    @Test
    void invalidatesAllSlotsWhenReportOverflows() {
        Changes report = reportOf(() -> {
            for (int slot = 0; slot <= TrackingMessage.MAX_CHANGES; slot++) {
                reporter.changed(slot, slot);
            }
        });

        assertThat(report.asOf().staleSlots())
                .hasSize(TrackingMessage.MAX_CHANGES)
                .contains(new SlotRange(0, Slots.COUNT - 1));
    }
}
