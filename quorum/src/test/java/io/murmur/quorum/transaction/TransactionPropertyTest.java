package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.FaultyNodes;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.Transactions;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests multi-key transactions under random schedules of messages, fsyncs and crashes. */
class TransactionPropertyTest {

    private static final int SEEDS = 20;
    private static final int STEPS = 1500;

    /** Returns the number of successful operations, and verifies that some have shared a commit, that both kinds of
     * commit were used, and that faults have led to recoveries. */
    private int run(double faultRate, boolean withCrashes) {
        int done = 0;
        long commits = 0;
        long implicit = 0;
        long recoveries = 0;
        long grouped = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            LedgerWorkload ledgers = new LedgerWorkload(seed, faultRate);
            try {
                ledgers.run(STEPS, withCrashes);
                done += ledgers.check();
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
            commits += ledgers.sum(QuorumCounter.TRANSACTION_COMMITS);
            implicit += ledgers.sum(QuorumCounter.TRANSACTION_IMPLICIT_COMMITS);
            recoveries += ledgers.sum(QuorumCounter.TRANSACTION_RECOVERIES);
            grouped += ledgers.sum(QuorumCounter.TRANSACTIONS_GROUPED);
        }
        assertThat(implicit).isStrictlyBetween(0L, commits);
        assertThat(recoveries).isGreaterThanOrEqualTo(faultRate > 0 ? SEEDS / 4 : 0);
        assertThat(grouped).isPositive();
        return done;
    }

    @Test
    void transactionsAreAtomic() {
        assertThat(run(0, false)).isGreaterThan(10 * SEEDS);
    }

    @Test
    void atomicWithLostAndDuplicatedMessages() {
        assertThat(run(0.2, false)).isGreaterThan(5 * SEEDS);
    }

    @Test
    void atomicWithCrashes() {
        assertThat(run(0.1, true)).isGreaterThan(5 * SEEDS);
    }

    /** A workload that is submitted once, so that only the schedule varies. */
    private abstract static class OneShotWorkload extends FaultyNodes {

        private boolean hasStarted;

        OneShotWorkload(long seed) {
            super(seed, 0);
        }

        abstract void start();

        @Override
        public void onCrash(Node node) {}

        @Override
        public void submitRequests() {
            if (!hasStarted) {
                hasStarted = true;
                start();
            }
        }
    }

    /** A two-key transaction races with a client that writes the first key and then reads the second. */
    private static final class RacingWrite extends OneShotWorkload {

        private static final List<Key> KEYS = List.of(Key.of("cache", "{a}1"), Key.of("cache", "{a}2"));

        @Nullable
        List<Boolean> foundByChange;

        @Nullable
        Boolean isChangeRead;

        RacingWrite(long seed) {
            super(seed);
        }

        @Override
        public void start() {
            long deadline = time.nanos() + 1_000_000_000L;
            Function<TransactionView, List<Boolean>> change = view -> KEYS.stream()
                    .map(key -> Transactions.put(view, key, ShardTestBench.bytes("changed")) != null)
                    .toList();
            randomNode().shard.submit(Transactions.of(KEYS, time.nanos(), deadline, change), outcome -> {
                if (outcome instanceof CasOutcome.Done<List<Boolean>> done) {
                    foundByChange = done.result();
                }
            });
            Node writer = randomNode();
            ClientRequest put = new ClientRequest.Put(
                    1,
                    1,
                    deadline,
                    KEYS.get(0),
                    TypedValue.string(ShardTestBench.bytes("written")),
                    0,
                    Consistency.QUORUM);
            writer.shard.coordinate(put, written -> {
                assertThat(((ClientReply.One) written).result()).isInstanceOf(ClientReply.Written.class);
                ClientRequest get = new ClientRequest.Get(2, 1, deadline, KEYS.get(1), Consistency.SERIAL);
                writer.shard.coordinate(
                        get,
                        read -> isChangeRead = ((ClientReply.Value) ((ClientReply.One) read).result()).cell() != null);
            });
        }
    }

    /** Otherwise the transaction would be ordered both before and after the write. */
    @Test
    void transactionSeesWriteAcknowledgedBeforeCommit() {
        int afterwards = 0;
        for (int seed = 0; seed < 10 * SEEDS; seed++) {
            RacingWrite race = new RacingWrite(seed);
            race.run(400, false);
            assertThat(race.foundByChange).as("seed %d", seed).isNotNull();
            if (Boolean.FALSE.equals(race.isChangeRead)) {
                afterwards++;
                assertThat(race.foundByChange).as("seed %d", seed).first().isEqualTo(true);
            }
        }
        assertThat(afterwards).isPositive();
    }

    /** Many concurrent transactions on one node. One exceeds the size limit, and each of the others appends a byte. */
    private static final class Burst extends OneShotWorkload {

        private static final int CALLS = 200;
        private static final int OVERSIZED_INDEX = 70;

        final List<Integer> results = new ArrayList<>();
        final List<Failure> failures = new ArrayList<>();

        Burst() {
            super(1);
        }

        @Override
        public void start() {
            Node node = randomNode();
            for (int call = 0; call < CALLS; call++) {
                int added = call == OVERSIZED_INDEX ? Limits.DEFAULT.maxValueBytes() : 1;
                Function<TransactionView, Integer> change = view -> {
                    Cell.Live before = Transactions.get(view, RacingWrite.KEYS.getFirst());
                    int length = before == null ? 0 : before.value().length();
                    RacingWrite.KEYS.forEach(key -> Transactions.put(view, key, new byte[length + added]));
                    return length;
                };
                // Too short for the transactions to run without batching.
                long deadline = time.nanos() + 200_000_000L;
                node.shard.submit(Transactions.of(RacingWrite.KEYS, time.nanos(), deadline, change), outcome -> {
                    switch (outcome) {
                        case CasOutcome.Done<Integer> done -> results.add(done.result());
                        case CasOutcome.Failed<Integer> failed -> failures.add(failed.failure());
                    }
                });
            }
        }
    }

    @Test
    void rejectedTransactionDoesNotAffectItsBatch() {
        Burst burst = new Burst();
        burst.run(400, false);

        assertThat(burst.results)
                .isEqualTo(IntStream.range(0, Burst.CALLS - 1).boxed().toList());
        assertThat(burst.failures).singleElement().isInstanceOf(Failure.BadRequest.class);
    }

    @Test
    @Tag("random")
    void atomicUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), TransactionPropertyTest::runSeed);
    }

    private static void runSeed(long seed) {
        LedgerWorkload ledgers = new LedgerWorkload(seed, seed % 3 * 0.1);
        ledgers.run(STEPS, seed % 2 == 0);
        ledgers.check();
    }
}
