package io.murmur.quorum.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
    private static final long SECOND = 1_000_000_000;

    private byte @Nullable [] stored;
    private long expiresAtMillis;
    private long nanos;

    @Test
    void rejectionReportsTheTimeUntilTheRefillAndWritesNothing() {
        assertThat(take(1, 10, 0)).isEqualTo(new PermitResult(true, 0));
        byte[] empty = stored;
        nanos += SECOND / 10;

        assertThat(take(1, 3, 0)).isEqualTo(new PermitResult(false, SECOND / 5, 1));
        assertThat(stored).isSameAs(empty);
        nanos += SECOND / 5;
        assertThat(take(1, 3, 0).isGranted()).isTrue();
    }

    @Test
    void waitersReservePermitsInOrderAndDelayTheExpiry() {
        take(1, 10, 0);

        assertThat(take(1, 10, SECOND)).isEqualTo(new PermitResult(true, SECOND));
        assertThat(take(1, 5, SECOND)).isEqualTo(new PermitResult(false, 3 * SECOND / 2));
        assertThat(expiresAtMillis)
                .isEqualTo(TokenBucket.RETENTION.plusSeconds(2).toMillis());
    }

    @Test
    void alternatingCoordinatorsGrantNearlyTheFullRateButNeverMore() {
        SplittableRandom random = new SplittableRandom(1);
        double ideal = 10;
        int granted = 0;
        double reference = 10;
        int referenceGranted = 0;
        for (int i = 0; i < 10_000; i++) {
            long elapsed = random.nextLong(i % 100 == 0 ? 3 * SECOND : SECOND / 10);
            nanos += elapsed;
            ideal = Math.min(10, ideal + 10.0 * elapsed / SECOND);
            if (take(random.nextInt(3), 1, 0).isGranted()) {
                granted++;
                ideal--;
                assertThat(ideal).isGreaterThan(-1e-6);
            }
            reference = Math.min(10, reference + 10.0 * elapsed / SECOND);
            if (reference >= 1) {
                reference--;
                referenceGranted++;
            }
        }
        assertThat(granted).isBetween(referenceGranted * 95 / 100, referenceGranted);
    }

    @Test
    void timeBeforeAChangeOfTheRateCountsAtTheOldRate() {
        take(2, 1, 0);
        take(1, 9, 0);
        nanos += SECOND / 10;

        commit(bucket(1).setRate(new SetRate(1000, SECOND, true)));

        assertThat(take(2, 2, 0)).isEqualTo(new PermitResult(false, SECOND / 1000, 1));
    }

    @Test
    void smallerBucketLosesItsSurplusAndLetsLargeRequestsWait() {
        take(1, 1, 0);

        commit(bucket(1).setRate(new SetRate(2, SECOND, true)));

        assertThat(take(1, 4, 0)).isEqualTo(new PermitResult(false, SECOND, 2));
        assertThat(take(1, 4, SECOND)).isEqualTo(new PermitResult(true, SECOND));
    }

    @Test
    void recordExpiresOnlyWhileItsRateIsNotPinned() {
        commit(bucket(1).setRate(new SetRate(2, SECOND, true)));
        take(1, 1, 0);
        assertThat(expiresAtMillis).isEqualTo(Cell.NEVER);
        assertThat(commit(bucket(2).getRate()).result()).isEqualTo(new PermitResult(true, SECOND, 2));

        commit(bucket(1).setRate(new SetRate(2, SECOND, false)));

        assertThat(expiresAtMillis)
                .isEqualTo(TokenBucket.RETENTION.plusMillis(500).toMillis());
        assertThat(commit(bucket(2).getRate()).result().isGranted()).isFalse();
    }

    @Test
    void rejectedRequestStillAppliesItsRate() {
        TakePermits faster = new TakePermits(1, 1000, SECOND, 0);
        take(1, 10, 0);

        assertThat(commit(bucket(1).take(faster)).result().isGranted()).isFalse();
        nanos += SECOND / 1000;

        assertThat(commit(bucket(1).take(faster)).result().isGranted()).isTrue();
    }

    @Test
    void requestAboveBothSizesIsAnErrorThatRetriesGetToo() {
        PermitOutcome outcome = commit(bucket(1).take(new TakePermits(11, 10, SECOND, SECOND)));

        assertThat(outcome.error()).contains("at most 10 permits, not 11");
        assertThat(PermitOutcome.decode(outcome.encode())).isEqualTo(outcome);
    }

    @Test
    void reportsTheRemainingPermitsToRetriesToo() {
        PermitOutcome outcome = commit(bucket(1).take(new TakePermits(3, 10, SECOND, 0)));

        assertThat(outcome.result()).isEqualTo(new PermitResult(true, 0, 7));
        assertThat(PermitOutcome.decode(outcome.encode())).isEqualTo(outcome);
    }

    private PermitResult take(int clock, int permits, long maxWaitNanos) {
        return commit(bucket(clock).take(new TakePermits(permits, 10, SECOND, maxWaitNanos)))
                .result();
    }

    private TokenBucket bucket(int clock) {
        return new TokenBucket(stored, new CoordinatorTime(clock, nanos + clock * 1000L * SECOND, 0));
    }

    private PermitOutcome commit(Update<PermitOutcome> step) {
        if (step instanceof Update.Put<PermitOutcome> put) {
            stored = put.value().bytes();
            expiresAtMillis = put.expiresAtMillis();
        }
        return step.result();
    }
}
