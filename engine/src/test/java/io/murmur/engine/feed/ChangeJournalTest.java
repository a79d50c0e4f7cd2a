package io.murmur.engine.feed;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.murmur.engine.feed.ReportedReads.Values;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply.ChangedKeys;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientRequest.GetChanges;
import io.murmur.protocol.feed.ConsumerGroupState;
import io.murmur.quorum.ManualShardTime;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ChangeJournalTest {

    private static final Key A = Key.of("cache", "a");
    private static final Key B = Key.of("cache", "b");

    private final ManualShardTime time = new ManualShardTime();
    private final ChangeJournal journal = new ChangeJournal("cache", time.clock(0), new Random(1));
    private ChangedKeys last = new ChangedKeys(0, 0, 0, false, List.of());

    @BeforeEach
    void open() {
        assertThat(poll().journal()).as("not yet open").isZero();
        journal.open();
        assertThat(poll().isContiguous()).isFalse();
        assertThat(poll().keys()).isEmpty();
    }

    /** Polls from the last position, as a consumer does. */
    private ChangedKeys poll() {
        last = since(last.journal(), last.number(), 10);
        return last;
    }

    private static GetChanges request(long id, long number, int limit) {
        return new GetChanges(1, 1, 1, "cache", id, number, limit, GetChanges.ALL_SHARES, false);
    }

    private ChangedKeys since(long id, long number, int limit) {
        return journal.poll(request(id, number, limit), Values.NONE);
    }

    private void change(Key... keys) {
        for (Key key : keys) {
            journal.changed(List.of(new Change(key, ShardTestBench.version(1, SECOND))));
        }
    }

    @Test
    void coalescesChangesOfKeyUntilDelivered() {
        change(A, B, A, A);
        assertThat(poll().keys()).containsExactly(A, B);
        assertThat(poll().keys()).isEmpty();

        change(A);
        assertThat(poll().keys()).containsExactly(A);
    }

    @Test
    void consumersPollFromIndependentPositions() {
        ChangedKeys before = last;
        change(A);
        poll();
        change(B);

        assertThat(since(before.journal(), before.number(), 10).keys()).containsExactly(A, B);
    }

    @Test
    void deliversExpiriesAndClearsAsChanges() {
        journal.expired(List.of(A));
        journal.cleared("cache");

        assertThat(poll().keys()).first().isEqualTo(A);
        assertThat(last.keys()).last().matches(RangeTombstone::isKey);
    }

    @Test
    void changesJournalIdAfterLostReports() {
        change(A);
        long previous = last.journal();

        journal.lost();

        assertThat(poll().isContiguous()).isFalse();
        assertThat(last.journal()).isNotEqualTo(previous);
        change(B);
        assertThat(poll().isContiguous()).isTrue();
        assertThat(last.keys()).containsExactly(B);
    }

    @Test
    void reportsGapToLaggingConsumer() {
        ChangedKeys before = last;
        for (int i = 0; i <= ChangeLog.MAX_ENTRIES; i++) {
            change(Key.of("cache", "key-" + i));
        }

        assertThat(since(before.journal(), before.number(), 10).isContiguous()).isFalse();
        assertThat(since(before.journal(), before.number() + 1, 10).keys())
                .hasSize(10)
                .first()
                .isEqualTo(Key.of("cache", "key-1"));
    }

    /** The journal fills twice, and the second time it discards undelivered entries. */
    @Test
    void deliversDiscardedKeyWhenItChangesAgain() {
        for (int i = 0; i < ChangeLog.MAX_ENTRIES; i++) {
            Key key = Key.of("cache", "told-" + i);
            change(key);
            assertEquals(List.of(key), poll().keys());
        }
        change(A);
        for (int i = 0; i < ChangeLog.MAX_ENTRIES; i++) {
            change(Key.of("cache", "untold-" + i));
        }
        long end = last.number() + 1 + ChangeLog.MAX_ENTRIES;

        change(A);

        assertThat(since(last.journal(), end, 10).keys()).containsExactly(A);
    }

    /** Delivery is complete only up to the arrival time of the first undelivered change. */
    @Test
    void watermarkStaysBeforeFirstUndeliveredChange() {
        change(A);
        long receivedMillis = time.clock(0).wallMillis();
        change(B);
        time.advance(Duration.ofMinutes(30));
        journal.markReportedUntil(time.clock(0).wallMillis());

        assertThat(since(last.journal(), last.number(), 1).watermarkMillis())
                .isEqualTo(receivedMillis - ChangePosition.MAX_WRITE_DELAY.toMillis());
        assertThat(poll().watermarkMillis())
                .isEqualTo(time.clock(0).wallMillis() - ChangePosition.MAX_WRITE_DELAY.toMillis());

        long allReportingMillis = time.clock(0).wallMillis();
        time.advance(Duration.ofMinutes(30));
        assertThat(poll().watermarkMillis())
                .as("while a replica is not reporting")
                .isEqualTo(allReportingMillis - ChangePosition.MAX_WRITE_DELAY.toMillis());
    }

    /** A resuming consumer scans the cache and skips existing entries, so a repeated change needs a new entry. */
    @Test
    void resumingConsumerSeesRepeatedChange() {
        journal.lost();
        change(A);
        assertThat(poll().isContiguous()).isFalse();

        change(A);

        assertThat(poll().keys()).containsExactly(A);
    }

    @Test
    void groupMemberReceivesItsKeysAndAllClears() {
        assertThat(ConsumerGroupState.shareOf(A)).isNotEqualTo(ConsumerGroupState.shareOf(B));
        change(A, B);
        journal.cleared("cache");
        GetChanges request = new GetChanges(
                1, 1, 1, "cache", last.journal(), last.number(), 10, 1 << ConsumerGroupState.shareOf(B), false);
        ChangedKeys reply = journal.poll(request, Values.NONE);
        assertThat(reply.keys()).hasSize(2).startsWith(B).last().matches(RangeTombstone::isKey);
        assertThat(reply.number()).isEqualTo(last.number() + 3);
    }

    @Test
    void limitsReplyByValueSize() {
        change(A, B);
        Cell.Live large =
                new Cell.Live(ShardTestBench.version(1, SECOND), Cell.NEVER, TypedValue.string(new byte[1 << 20]));
        Optional<Value> value = Optional.of(new Value(large, large.version(), 2));
        ChangedKeys reply = journal.poll(request(last.journal(), last.number(), 10), key -> value);
        assertThat(reply.keys()).containsExactly(A);
        assertThat(reply.values()).containsExactly(value);
        assertThat(since(reply.journal(), reply.number(), 10).keys()).containsExactly(B);
    }

    @Test
    void recentKeyCountDropsToZeroAfterOneSecond() {
        GetChanges ofOne = request(last.journal(), last.number(), 1);
        GetChanges ofTen = request(last.journal(), last.number(), 10);
        assertThat(journal.recentKeysFor(ofTen)).isZero();
        change(A);
        assertThat(journal.recentKeysFor(ofOne)).isOne();

        time.advance(ChangeTracker.REPORT_RETENTION);
        change(B);

        assertThat(journal.recentKeysFor(ofOne)).isZero();
        assertThat(journal.recentKeysFor(ofTen)).isEqualTo(2);
    }
}
