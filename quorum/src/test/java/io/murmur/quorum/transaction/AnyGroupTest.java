package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Limits;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Bench;
import io.murmur.quorum.FaultyNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Changes of several keys by any schedule of messages, syncs and crashes. */
class AnyGroupTest {

    private static final int STEPS = 1500;

    /** Returns how many random schedules to run. The soak test runs more. */
    int seeds() {
        return 40;
    }

    private static int run(long seed, double trouble, boolean withCrashes) {
        Ledgers ledgers = new Ledgers(seed, trouble);
        try {
            ledgers.run(STEPS, withCrashes);
            return ledgers.check();
        } catch (AssertionError e) {
            throw new AssertionError("seed " + seed, e);
        }
    }

    private int run(double trouble, boolean withCrashes) {
        int done = 0;
        for (int seed = 0; seed < seeds(); seed++) {
            done += run(seed, trouble, withCrashes);
        }
        return done;
    }

    @Test
    void eachTakesEffectOnAllOfItsKeysOrOnNone() {
        assertThat(run(0, false)).isGreaterThan(10 * seeds());
    }

    @Test
    void lostAndDoubledMessagesDoNotPartThem() {
        assertThat(run(0.2, false)).isGreaterThan(5 * seeds());
    }

    @Test
    void neitherDoCrashes() {
        assertThat(run(0.1, true)).isGreaterThan(5 * seeds());
    }

    /** Something that is begun once; then only the schedule differs. */
    private abstract static class Once extends FaultyNodes {

        private boolean hasBegun;

        Once(long seed) {
            super(seed, 0);
        }

        abstract void begin();

        @Override
        public void lost(Node node) {}

        @Override
        public void call() {
            if (!hasBegun) {
                hasBegun = true;
                begin();
            }
        }
    }

    /** One change of two keys; meanwhile somebody writes the first one plainly, and then reads the second. */
    private static final class Passing extends Once {

        private static final List<Key> KEYS = List.of(Key.of("cache", "{a}1"), Key.of("cache", "{a}2"));

        @Nullable
        List<Boolean> foundByChange;

        @Nullable
        Boolean isChangeRead;

        Passing(long seed) {
            super(seed);
        }

        @Override
        public void begin() {
            long deadline = time.nanos() + 1_000_000_000L;
            GroupFunction<List<Boolean>> change = (current, now) -> {
                Cell.Live changed = new Cell.Live(new Version(1, Bench.SELF), Cell.NEVER, Bench.bytes("changed"));
                List<Boolean> found = new ArrayList<>();
                current.forEach(cell -> found.add(cell instanceof Cell.Live));
                return new GroupFunction.Changed<>(List.of(changed, changed), found);
            };
            anyNode().shard.changeAll(KEYS, deadline, change, outcome -> {
                if (outcome instanceof CasOutcome.Done<List<Boolean>> done) {
                    foundByChange = done.answer();
                }
            });
            Node writer = anyNode();
            ClientRequest put =
                    new ClientRequest.Put(1, 1, deadline, KEYS.get(0), Bench.bytes("written"), 0, Level.QUORUM);
            writer.shard.coordinate(put, written -> {
                assertThat(((ClientReply.One) written).result()).isInstanceOf(ClientReply.Written.class);
                ClientRequest get = new ClientRequest.Get(2, 1, deadline, KEYS.get(1), Level.SERIAL);
                writer.shard.coordinate(
                        get,
                        read -> isChangeRead = ((ClientReply.Value) ((ClientReply.One) read).result()).cell() != null);
            });
        }
    }

    /** Or what came after the write would have come before it. */
    @Test
    void aPlainWriteThatWasAnsweredBeforeTheyTakeEffectIsSeen() {
        int afterwards = 0;
        for (int seed = 0; seed < 10 * seeds(); seed++) {
            Passing passing = new Passing(seed);
            passing.run(400, false);
            assertThat(passing.foundByChange).as("seed %d", seed).isNotNull();
            if (Boolean.FALSE.equals(passing.isChangeRead)) {
                afterwards++;
                assertThat(passing.foundByChange).as("seed %d", seed).first().isEqualTo(true);
            }
        }
        assertThat(afterwards).isPositive();
    }

    /** Many calls at once, by way of one node: one of them is refused, and the others add one each. */
    private static final class AtOnce extends Once {

        private static final int CALLS = 200;
        private static final int REFUSED = 70;

        final List<Integer> answers = new ArrayList<>();
        final List<Failure> failures = new ArrayList<>();

        AtOnce() {
            super(1);
        }

        @Override
        public void begin() {
            Node node = anyNode();
            for (int call = 0; call < CALLS; call++) {
                int added = call == REFUSED ? Limits.DEFAULT.maxValueBytes() : 1;
                GroupFunction<Integer> change = (current, now) -> {
                    Cell.Live before = Cell.visible(current.get(0), now);
                    int length = before == null ? 0 : before.value().length;
                    Cell.Live next = new Cell.Live(new Version(1, node.id), Cell.NEVER, new byte[length + added]);
                    return new GroupFunction.Changed<>(List.of(next, next), length);
                };
                // Far less time than one after another would take.
                long deadline = time.nanos() + 200_000_000L;
                node.shard.changeAll(Passing.KEYS, deadline, change, outcome -> {
                    switch (outcome) {
                        case CasOutcome.Done<Integer> done -> answers.add(done.answer());
                        case CasOutcome.Failed<Integer> failed -> failures.add(failed.failure());
                    }
                });
            }
        }
    }

    @Test
    void thoseThatWaitAreDoneTogetherAndOneThatIsRefusedStopsNoOther() {
        AtOnce atOnce = new AtOnce();
        atOnce.run(400, false);

        assertThat(atOnce.answers)
                .isEqualTo(IntStream.range(0, AtOnce.CALLS - 1).boxed().toList());
        assertThat(atOnce.failures).singleElement().isInstanceOf(Failure.BadRequest.class);
    }

    /** Many calls by way of one node, and how many of them are applied in one go. */
    private static final class InTurns extends Once {

        private static final int CALLS = 50;

        private final Duration each;
        private final IntFunction<List<Key>> keys;
        int answered;
        int longestTurn;
        private int turn;
        private long turnNanos;

        /** @param each how long it takes to apply one */
        InTurns(Duration each, IntFunction<List<Key>> keys) {
            super(2);
            this.each = each;
            this.keys = keys;
        }

        @Override
        public void begin() {
            Node node = anyNode();
            for (int call = 0; call < CALLS; call++) {
                GroupFunction<Integer> change = (current, now) -> {
                    turn = time.nanos() == turnNanos ? turn + 1 : 1;
                    longestTurn = Math.max(longestTurn, turn);
                    time.freeze(each);
                    turnNanos = time.nanos();
                    Cell.Live next = new Cell.Live(new Version(1, node.id), Cell.NEVER, Bench.bytes("changed"));
                    return new GroupFunction.Changed<>(List.of(next, next), turn);
                };
                node.shard.changeAll(
                        keys.apply(call),
                        time.nanos() + 1_500_000_000L,
                        change,
                        outcome -> answered += outcome instanceof CasOutcome.Done<Integer> ? 1 : 0);
            }
        }
    }

    /** Others wait for the shard, and somebody who wants the same keys gives up whoever says nothing for long. */
    @Test
    void thoseThatTakeLongAreDoneAFewAtATime() {
        InTurns lasting = new InTurns(Duration.ofMillis(7), call -> Passing.KEYS);
        lasting.run(400, false);

        assertThat(lasting.answered).isEqualTo(InTurns.CALLS);
        assertThat(lasting.longestTurn).isEqualTo(2);
    }

    @Test
    void thoseOfManyKeysAreNotAllDoneTogether() {
        InTurns many = new InTurns(
                Duration.ofNanos(1), call -> List.of(Key.of("cache", "{a}1-" + call), Key.of("cache", "{a}2-" + call)));
        many.run(400, false);

        assertThat(many.answered).isEqualTo(InTurns.CALLS);
        assertThat(many.longestTurn).isEqualTo(GroupChanges.MOST_KEYS / 2);
    }
}
