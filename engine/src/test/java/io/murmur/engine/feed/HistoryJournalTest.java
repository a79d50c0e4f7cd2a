package io.murmur.engine.feed;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.StoredCell;
import io.murmur.protocol.ClientReply.ChangedKeys;
import io.murmur.protocol.ClientRequest.GetChanges;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ManualShardTime;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HistoryJournalTest {

    private final HistoryJournal journal = new HistoryJournal("cache", new ManualShardTime().clock(0), new Random(1));
    private final Ring ring = Layouts.ring(3);
    private final ReplicaPlan plan = new SharedPlans(ring, SELF).of(KEY.slot(), ring.replication("cache", 3));
    private ChangedKeys last = new ChangedKeys(0, 0, 0, false, List.of());

    @BeforeEach
    void open() {
        journal.open();
        poll();
    }

    /** Reports a version. As in a cluster, only the subscriber's own replica sends the cell. */
    private void report(long millis, int bytes, NodeId... replicas) {
        Cell cell = new Cell.Live(new Version(0, SELF).later(millis), Cell.NEVER, TypedValue.string(new byte[bytes]));
        for (NodeId replica : replicas) {
            StoredCell stored = new StoredCell(Digest.of(cell).checksum(), replica.equals(SELF) ? cell : null);
            journal.reported(replica, new Change(KEY, cell.version(), stored), plan);
        }
    }

    private List<String> poll() {
        last = journal.poll(
                new GetChanges(1, 1, 0, "cache", last.journal(), last.number(), 10, -1, false, true),
                ReportedReads.Values.NONE);
        return last.values().stream()
                .map(Optional::orElseThrow)
                .map(value -> Objects.requireNonNull(value.seen()).wallMillis() + (value.responses() > 0 ? "" : "?"))
                .toList();
    }

    @Test
    void keepsHighestVersionOfEachInterval() {
        report(1100, 1, SELF, SECOND);
        report(1999, 1, SELF, SECOND);
        report(1100, 1, THIRD);
        report(2000, 1, SELF, THIRD);

        assertThat(poll()).containsExactly("1999", "2000");
    }

    @Test
    void confirmsOnlyKnownCellsOfMajority() {
        report(1000, 1, SELF);
        report(2000, 1, SECOND, THIRD);
        assertThat(poll()).containsExactly("1000?", "2000?");

        report(2000, 1, SELF);
        assertThat(poll()).containsExactly("2000");
    }

    @Test
    void dropsCellsBeforeKeysAndReportsDroppedKeysAsGap() {
        journal.setMaxBytes(1000);
        report(1000, 1000, SELF, SECOND);
        assertThat(poll()).containsExactly("1000?");

        for (int second = 2; second < 7; second++) {
            report(second * 1000L, 1, SELF, SECOND);
        }
        assertThat(poll()).isEmpty();
        assertThat(last.isContiguous()).isFalse();
    }
}
