package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.keys;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.SampleValues;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that a large transaction does not flood its replicas, and that it waits for them if they are overloaded. */
class TransactionFlowControlTest {

    private static final int REPLICAS = 3;

    /** Shorter than the time until the first resend. */
    private static final Duration BRIEFLY = Duration.ofMillis(50);

    private static final Failure OVERLOADED = new Failure.Overloaded("replica storage");

    @Test
    void limitsKeysInFlight() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold locks = cluster.hold(sent -> sent.is(TransactionStage.LOCK));
        Pending<?> request = cluster.increment(FIRST, keys(600));
        cluster.world.run(BRIEFLY);

        assertThat(locks.size()).isEqualTo(REPLICAS * 512);
        locks.release();
        request.result();
        cluster.finish();
    }

    @Test
    void limitsBytesInFlight() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE).withMajorityLocks();
        Hold votes = cluster.hold(sent -> sent.is(TransactionStage.VOTE));
        Pending<?> request = writeMebibytes(cluster, 6);
        votes.await();
        cluster.world.run(BRIEFLY);

        assertThat(votes.size()).isEqualTo(REPLICAS * 2);
        votes.release();
        request.result();
        cluster.finish();
    }

    /** A small round resends after 200 and 400 ms. With 2 MiB in flight, it first resends after 400 ms. */
    @ParameterizedTest
    @CsvSource({"1, 3", "2, 2"})
    void waitsLongerBeforeItResendsLargeCells(int mebibytes, int expectedSends) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE).withMajorityLocks();
        Hold votes = cluster.hold(sent -> sent.is(TransactionStage.VOTE));
        Pending<?> request = writeMebibytes(cluster, mebibytes);
        cluster.world.run(Duration.ofMillis(550));

        assertThat(votes.size()).isEqualTo(REPLICAS * mebibytes * expectedSends);
        votes.drop();
        request.result();
        cluster.finish();
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, LOCK, 2, true",
        "NONE, LOCK, 600, true",
        "NONE, VOTE, 2, true",
        "NONE, VOTE, 3000, true",
        "FAIL_ROUND_ON_OVERLOAD, LOCK, 2, false",
        "FAIL_ROUND_ON_OVERLOAD, VOTE, 2, false"
    })
    void outlastsAnOverload(Mutant mutant, TransactionStage stage, int keys, boolean isCommitted) {
        assertThat(outcomeOfOverload(mutant, stage, keys, Duration.ofSeconds(2)))
                .isInstanceOf(isCommitted ? CasOutcome.Done.class : CasOutcome.Failed.class);
    }

    /** Runs a transaction whose requests of one stage all replicas reject for some time. */
    private static CasOutcome<?> outcomeOfOverload(Mutant mutant, TransactionStage stage, int keys, Duration duration) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold requests = cluster.hold(sent -> sent.is(stage));
        Pending<?> request = cluster.increment(FIRST, keys(keys));
        for (long step = 0; step < duration.dividedBy(BRIEFLY); step++) {
            cluster.world.run(BRIEFLY);
            requests.refuse(OVERLOADED);
        }
        cluster.finish();
        return request.outcome();
    }

    /** Starts a transaction that writes 1 MiB to each of some keys. */
    private static Pending<?> writeMebibytes(TransactionCluster cluster, int count) {
        List<Key> keys = keys(count);
        Cell cell = new Cell.Live(
                Version.ZERO, Cell.NEVER, TypedValue.string(SampleValues.incompressible(new Random(1), 1 << 20)));
        return cluster.transact(FIRST, keys, view -> {
            keys.forEach(key -> view.put(key, cell));
            return true;
        });
    }
}
