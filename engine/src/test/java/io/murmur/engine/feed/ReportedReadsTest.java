package io.murmur.engine.feed;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage.AsOf;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.Changes;
import io.murmur.peer.TrackingMessage.Purpose;
import io.murmur.peer.TrackingMessage.SlotRange;
import io.murmur.peer.TrackingMessage.StoredCell;
import io.murmur.peer.TrackingMessage.Track;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ManualShardTime;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the reads that node 1 derives from the reports of nodes 1, 2 and 3, which replicate all keys and have one shard
 * each.
 */
class ReportedReadsTest {

    private static final Cell.Live FIRST = ShardTestBench.live(1, "first");
    private static final Cell.Live NEXT = ShardTestBench.live(2, "next");
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

    private final ManualShardTime time = new ManualShardTime();
    private final Map<NodeId, Long> reports = new HashMap<>();
    private final List<Optional<Value>> read = new ArrayList<>();
    private Ring ring = Layouts.ring(3);
    private Track lastPoll = new Track(0, List.of(), Purpose.CHANGE_FEED, 0, List.of());

    private final ChangeTracker tracker = new ChangeTracker(
            new FeedEnvironment(
                    SELF,
                    time.clock(0),
                    time,
                    (to, message) -> lastPoll = (Track) message,
                    new Random(1),
                    () -> ring,
                    node -> false,
                    Caches.of(Map.of("cache", ShardTestBench.CACHE))),
            true);

    @BeforeEach
    void track() {
        tracker.setMaxCellBytes(32 << 20);
        tracker.track("cache", () -> {});
        reply(SELF, SECOND, THIRD);
    }

    private void report(NodeId replica, AsOf asOf, Change... changes) {
        long number = reports.merge(replica, 1L, Long::sum) - 1;
        tracker.receive(
                replica, new Changes(lastPoll.id(), replica.low(), 0, 1, number, List.of(changes), List.of(), asOf));
    }

    private AsOf now(SlotRange... invalidated) {
        return new AsOf(lastPoll.sequence(), ring.epoch(), List.of(invalidated));
    }

    private void reply(NodeId... replicas) {
        List.of(replicas).forEach(replica -> report(replica, now()));
    }

    private static Change storedChange(Key key, Cell cell, boolean isSent) {
        return new Change(key, cell.version(), new StoredCell(Digest.of(cell).checksum(), isSent ? cell : null));
    }

    /** Makes the replicas report the cell as stored. Only the first sends its content. */
    private void reportStored(Cell cell, NodeId... replicas) {
        for (NodeId replica : replicas) {
            report(replica, now(), storedChange(KEY, cell, replica.equals(replicas[0])));
        }
    }

    private void startRead() {
        read.clear();
        tracker.read(values -> read.add(values.of(KEY)));
    }

    private Optional<Value> read() {
        startRead();
        reply(SELF, SECOND, THIRD);
        assertThat(read).hasSize(1);
        return read.getFirst();
    }

    private static Value found(Cell.Live cell, int replicas) {
        return new Value(cell, cell.version(), replicas);
    }

    @Test
    void readsCellStoredByMajority() {
        assertThat(read()).isEmpty();
        reportStored(FIRST, SELF);
        assertThat(read()).isEmpty();
        reportStored(FIRST, THIRD);
        assertThat(read()).contains(found(FIRST, 2));
        reportStored(NEXT, SELF, SECOND, THIRD);
        assertThat(read()).contains(found(NEXT, 3));
    }

    @Test
    void readsDeletedAndExpiredValuesAsAbsent() {
        Cell deleted = new Cell.Tombstone(FIRST.version());
        reportStored(deleted, SELF, SECOND);
        assertThat(read()).contains(new Value(null, FIRST.version(), 2));

        Cell.Live brief = new Cell.Live(NEXT.version(), time.clock(0).wallMillis() + 100, NEXT.value());
        reportStored(brief, SELF, SECOND);
        assertThat(read()).contains(found(brief, 2));
        time.advance(Duration.ofMillis(100));
        assertThat(read()).contains(new Value(null, NEXT.version(), 2));
    }

    /** The consumer may already have read a newer cell. */
    @Test
    void ignoresReportsSentBeforePoll() {
        reportStored(FIRST, SELF, SECOND, THIRD);
        AsOf before = now();
        startRead();
        reply(SELF);
        report(SECOND, before);
        report(THIRD, before);
        assertThat(read).isEmpty();

        time.advance(POLL_TIMEOUT);

        assertThat(read).containsExactly(Optional.empty());
    }

    @Test
    void skipsSilentReplica() {
        reportStored(FIRST, SELF, SECOND, THIRD);
        startRead();
        reply(SELF, THIRD);
        time.advance(POLL_TIMEOUT);
        reply(SECOND);

        assertThat(read).containsExactly(Optional.of(found(FIRST, 2)));
        startRead();
        reply(SELF, THIRD);
        assertThat(read).as("the next read does not wait").containsExactly(Optional.of(found(FIRST, 2)));

        time.advance(Duration.ofMillis(1_001));
        startRead();
        reply(SELF, THIRD);
        assertThat(read).as("the late replica is awaited again").isEmpty();
    }

    @Test
    void ignoresReplicaThatReportedLaterWrite() {
        reportStored(FIRST, SELF, SECOND);
        report(SECOND, now(), new Change(KEY, FIRST.version()));

        assertThat(read()).isEmpty();
    }

    @Test
    void differentCellsWithSameVersionFormNoQuorum() {
        reportStored(FIRST, SELF);
        reportStored(ShardTestBench.live(1, "other"), SECOND);

        assertThat(read()).isEmpty();
    }

    @Test
    void hasNoResultUntilReplicaSendsCell() {
        reportStored(FIRST, SELF, SECOND);
        report(SECOND, now(), storedChange(KEY, NEXT, false));
        report(THIRD, now(), storedChange(KEY, NEXT, false));

        assertThat(read()).isEmpty();
    }

    /** Slots are invalidated by a clear, for example. */
    @Test
    void slotInvalidationAffectsOnlyEarlierReports() {
        reportStored(FIRST, SELF, SECOND);
        report(SECOND, now(new SlotRange(KEY.slot() + 1, KEY.slot() + 2)));
        assertThat(read()).isPresent();
        report(SECOND, now(new SlotRange(KEY.slot() - 1, KEY.slot())));
        assertThat(read()).isEmpty();

        reportStored(NEXT, SELF, SECOND);
        assertThat(read()).contains(found(NEXT, 2));
    }

    @Test
    void slotInvalidationAppliesToSameReport() {
        report(SELF, now(new SlotRange(KEY.slot(), KEY.slot())), storedChange(KEY, FIRST, true));
        reportStored(FIRST, SECOND);

        assertThat(read()).isEmpty();
    }

    @Test
    void discardsReportsBeforeGap() {
        reportStored(FIRST, SELF, SECOND);
        reports.merge(SECOND, 1L, Long::sum);

        assertThat(read()).isEmpty();
    }

    @Test
    void ignoresReplicasWithDifferentEpoch() {
        reportStored(FIRST, SELF, SECOND);
        startRead();
        report(SECOND, new AsOf(lastPoll.sequence(), ring.epoch() + 1, List.of()));
        reply(SELF, THIRD);

        assertThat(read).containsExactly(Optional.empty());
    }

    @Test
    void hasNoResultForPreviousRingOrMovingPartition() {
        reportStored(FIRST, SELF, SECOND, THIRD);
        ring = Layouts.moving(ring.epoch() + 1, Layouts.members(4), Layouts.nodes(1, 2, 3), Layouts.nodes(1, 2, 4));
        assertThat(read()).isEmpty();

        reportStored(NEXT, SELF, SECOND, THIRD);
        assertThat(read()).isEmpty();
    }

    @Test
    void boundsRetainedCellsBySizeAndAge() {
        Cell.Live large = new Cell.Live(FIRST.version(), Cell.NEVER, TypedValue.string(new byte[1 << 20]));
        for (int key = 0; key < 32; key++) {
            report(SELF, now(), storedChange(Key.of("cache", "large-" + key), large, true));
        }
        reportStored(FIRST, SELF, SECOND);
        assertThat(read()).isEmpty();

        time.advance(Duration.ofMillis(1_100));
        reportStored(NEXT, SELF, SECOND);
        assertThat(read()).contains(found(NEXT, 2));
    }
}
