package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.transaction.TransactionSteps.Status;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the encoding of transaction locks and decisions, and the steps that use them. */
class TransactionStepsTest {

    private static final Version FIRST = new Version(1 << 20, ShardTestBench.SELF);
    private static final Version SECOND = new Version(2 << 20, ShardTestBench.SELF);
    private static final Cell.Live VALUE = new Cell.Live(FIRST, 77, TypedValue.string(ShardTestBench.bytes("value")));

    private static Cell.Live cell(TypedValue value) {
        return new Cell.Live(SECOND, Cell.NEVER, value);
    }

    private static Status status(
            Version transactionId, boolean isOverdue, @Nullable Version finished, TransactionDecision last) {
        return new TransactionSteps.Resolve(transactionId, isOverdue, finished)
                .apply(cell(last.value()), 0)
                .result();
    }

    @Test
    void lockEncodingRoundTrips() {
        assertThat(TransactionLock.of(cell(new TransactionLock(SECOND, VALUE, null).value())))
                .isEqualTo(new TransactionLock(SECOND, VALUE, null));
        assertThat(TransactionLock.of(cell(new TransactionLock(SECOND, null, null).value())))
                .isEqualTo(new TransactionLock(SECOND, null, null));
        assertThat(TransactionLock.of(VALUE)).isNull();
    }

    @Test
    void decisionEncodingRoundTrips() {
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        next.put(ShardTestBench.KEY, VALUE);
        next.put(Key.of("cache", "other"), null);
        TransactionDecision decision = new TransactionDecision(SECOND, next, Map.of());

        assertThat(TransactionDecision.of(cell(decision.value()))).isEqualTo(decision);
        assertThat(TransactionDecision.of(VALUE)).isNull();
    }

    @Test
    void decisionSizeStaysWithinEstimate() {
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        next.put(Key.of("c".repeat(64), ""), null);
        assertThat(new TransactionDecision(SECOND, next, Map.of()).value().bytes())
                .hasSizeLessThanOrEqualTo((int) TransactionDecision.maxEncodedBytes(next));
        for (int length = 0; length < 100_000; length = 1 + 3 * length) {
            next.put(
                    Key.of("cache", "k".repeat(length % 5_000)),
                    new Cell.Live(SECOND, -1, TypedValue.string(new byte[length])));
            assertThat(new TransactionDecision(SECOND, next, Map.of()).value().bytes())
                    .hasSizeLessThanOrEqualTo((int) TransactionDecision.maxEncodedBytes(next));
        }
    }

    @Test
    void decisionKeyIsInternalAndInSameSlot() {
        for (int slot = 0; slot < 16384; slot += 7) {
            Key key = TransactionDecision.key("cache", slot, ShardTestBench.SELF, false);
            assertThat(key.slot()).isEqualTo(slot);
            assertThat(key.kind()).isEqualTo(KeyKind.DECISION);
        }
    }

    @Test
    void abortsOnlyWhenOverdueAndPreviousDecisionIsFinished() {
        TransactionDecision before = new TransactionDecision(FIRST, Map.of(ShardTestBench.KEY, VALUE), Map.of());

        assertThat(status(SECOND, false, null, before)).isInstanceOf(Status.Pending.class);
        assertThat(status(SECOND, true, null, before)).isEqualTo(new Status.AwaitingPrevious(before));
        assertThat(status(SECOND, true, FIRST, before))
                .isEqualTo(new Status.Decided(new TransactionDecision(SECOND, Map.of(), Map.of())));
        assertThat(status(FIRST, true, null, before)).isEqualTo(new Status.Decided(before));
        assertThat(status(FIRST, true, null, new TransactionDecision(SECOND, Map.of(), Map.of())))
                .isInstanceOf(Status.Obsolete.class);
    }

    @Test
    void doesNotOverwriteUnexpectedDecision() {
        TypedValue known = new TransactionDecision(FIRST, Map.of(), Map.of()).value();
        TypedValue next = new TransactionDecision(SECOND, Map.of(ShardTestBench.KEY, VALUE), Map.of()).value();
        TransactionSteps.Decide decide = new TransactionSteps.Decide(SECOND, known, next);

        assertThat(decide.apply(cell(known), 0)).isInstanceOf(Update.Put.class);
        assertThat(decide.apply(cell(next), 0)).isEqualTo(new Update.Keep<>(true));
        assertThat(decide.apply(cell(new TransactionDecision(SECOND, Map.of(), Map.of()).value()), 0))
                .isEqualTo(new Update.Keep<>(false));
        assertThat(decide.apply(null, 0)).isEqualTo(new Update.Keep<>(false));
    }
}
