package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import io.murmur.model.Version;
import io.murmur.quorum.Bench;
import io.murmur.quorum.paxos.GroupLock;
import io.murmur.quorum.transaction.GroupSteps.Fate;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What is read and written of a change of several keys. */
class GroupStepsTest {

    private static final Version FIRST = new Version(1 << 20, Bench.SELF);
    private static final Version SECOND = new Version(2 << 20, Bench.SELF);
    private static final Cell.Live VALUE = new Cell.Live(FIRST, 77, Bench.bytes("value"));

    private static Cell.Live cell(byte[] value) {
        return new Cell.Live(SECOND, Cell.NEVER, value);
    }

    private static Fate fate(Version group, boolean isOverdue, @Nullable Version finished, GroupDecision last) {
        return new GroupSteps.Settle(group, isOverdue, finished)
                .apply(cell(last.value()), 0)
                .answer();
    }

    @Test
    void aLockKeepsWhatWasThere() {
        assertThat(GroupLock.of(cell(new GroupLock(SECOND, VALUE).value()))).isEqualTo(new GroupLock(SECOND, VALUE));
        assertThat(GroupLock.of(cell(new GroupLock(SECOND, null).value()))).isEqualTo(new GroupLock(SECOND, null));
        assertThat(GroupLock.of(VALUE)).isNull();
    }

    @Test
    void aDecisionKeepsWhatEachKeyIsToHold() {
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        next.put(Bench.KEY, VALUE);
        next.put(Key.of("cache", "other"), null);
        GroupDecision decision = new GroupDecision(SECOND, next);

        assertThat(GroupDecision.of(cell(decision.value()))).isEqualTo(decision);
        assertThat(GroupDecision.of(VALUE)).isNull();
    }

    @Test
    void aDecisionIsNoLongerThanWasReckoned() {
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        next.put(Key.of("c".repeat(64), ""), null);
        assertThat(new GroupDecision(SECOND, next).value())
                .hasSizeLessThanOrEqualTo((int) GroupDecision.mostBytes(next));
        for (int length = 0; length < 100_000; length = 1 + 3 * length) {
            next.put(Key.of("cache", "k".repeat(length % 5_000)), new Cell.Live(SECOND, -1, new byte[length]));
            assertThat(new GroupDecision(SECOND, next).value())
                    .hasSizeLessThanOrEqualTo((int) GroupDecision.mostBytes(next));
        }
    }

    @Test
    void decisionsHaveAKeyInTheirSlotThatIsNoClients() {
        for (int slot = 0; slot < 16384; slot += 7) {
            Key key = GroupDecision.key("cache", slot, Bench.SELF);
            assertThat(key.slot()).isEqualTo(slot);
            assertThat(ReservedKey.is(key)).isTrue();
        }
        assertThat(ReservedKey.is(Bench.KEY)).isFalse();
    }

    @Test
    void aChangeIsGivenUpOnlyWhenItIsOverdueAndWhatWasDecidedBeforeIsDone() {
        GroupDecision before = new GroupDecision(FIRST, Map.of(Bench.KEY, VALUE));

        assertThat(fate(SECOND, false, null, before)).isInstanceOf(Fate.Pending.class);
        assertThat(fate(SECOND, true, null, before)).isEqualTo(new Fate.Behind(before));
        assertThat(fate(SECOND, true, FIRST, before)).isEqualTo(new Fate.Decided(new GroupDecision(SECOND, Map.of())));
        assertThat(fate(FIRST, true, null, before)).isEqualTo(new Fate.Decided(before));
        assertThat(fate(FIRST, true, null, new GroupDecision(SECOND, Map.of()))).isInstanceOf(Fate.Over.class);
    }

    @Test
    void aDecisionIsNotWrittenOverOneThatTheCoordinatorDoesNotKnow() {
        byte[] known = new GroupDecision(FIRST, Map.of()).value();
        byte[] next = new GroupDecision(SECOND, Map.of(Bench.KEY, VALUE)).value();
        GroupSteps.Decide decide = new GroupSteps.Decide(SECOND, known, next);

        assertThat(decide.apply(cell(known), 0)).isInstanceOf(Step.Put.class);
        assertThat(decide.apply(cell(next), 0)).isEqualTo(new Step.Keep<>(true));
        assertThat(decide.apply(cell(new GroupDecision(SECOND, Map.of()).value()), 0))
                .isEqualTo(new Step.Keep<>(false));
        assertThat(decide.apply(null, 0)).isEqualTo(new Step.Keep<>(false));
    }
}
