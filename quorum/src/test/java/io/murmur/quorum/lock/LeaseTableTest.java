package io.murmur.quorum.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LeaseTableTest {
    private static final int LEASE_MILLIS = 30_000;

    private byte @Nullable [] stored;
    private long expiresAtMillis;
    private long millis;

    @Test
    void tokensIncreaseWithinOneMillisecondAndOutliveTheRecord() {
        long last = 0;
        for (int claim = 0; claim < 3000; claim++) {
            long token = acquire(claim, 1, 1, 0).result().value();
            assertThat(token).isGreaterThan(last);
            last = token;
            release(claim);
        }
        assertThat(expiresAtMillis).isEqualTo(last / 1000 + LeaseTable.IDLE_RETENTION.toMillis());
    }

    @Test
    void retriedRequestsHaveNoFurtherEffect() {
        assertThat(acquire(1, 1, 1, 0)).isEqualTo(acquire(1, 1, 1, 0));
        release(1);
        assertThat(acquire(2, 1, 1, 0).result().isGranted()).isTrue();
        release(1);

        assertThat(commit(table().renew(1)).result().isGranted()).isFalse();
        assertThat(table().acquire(new AcquireLease(3, 1, 1, LEASE_MILLIS, 0))).isInstanceOf(Update.Keep.class);
    }

    @Test
    void smallClaimsDoNotOvertakeALargeOne() {
        acquire(1, 1, 3, 0);
        acquire(2, 3, 3, 100);

        assertThat(acquire(3, 1, 3, 100).result().isGranted()).isFalse();
        acquire(2, 3, 3, 100);
        assertThat(release(1).readyClaims()).containsExactly(2L);
    }

    @Test
    void waiterLeavesTheQueueWhenItGivesUpOrFallsSilent() {
        acquire(1, 1, 1, 0);
        acquire(2, 1, 1, 100);
        acquire(3, 1, 1, 100);
        acquire(2, 1, 1, 0);
        assertThat(release(1).readyClaims()).containsExactly(3L);

        millis += LeaseTable.QUEUE_TIMEOUT_MILLIS;

        assertThat(acquire(4, 1, 1, 0).result().isGranted()).isTrue();
    }

    @Test
    void limitChangesOnlyWithoutHolders() {
        acquire(1, 1, 2, 0);
        assertThat(acquire(2, 1, 5, 0).conflict()).contains("2 permits, not 5");

        millis += LEASE_MILLIS;

        assertThat(acquire(2, 5, 5, 0).result().isGranted()).isTrue();
    }

    @Test
    void queueIsBounded() {
        for (int claim = 0; claim < LeaseTable.MAX_CLAIMS; claim++) {
            acquire(claim, 1, 1, 100);
        }
        assertThat(table().acquire(new AcquireLease(-1, 1, 1, LEASE_MILLIS, 100)))
                .isInstanceOf(Update.Keep.class);
    }

    private PermitOutcome acquire(long claim, int permits, int limit, int waitMillis) {
        return commit(table().acquire(new AcquireLease(claim, permits, limit, LEASE_MILLIS, waitMillis)));
    }

    private PermitOutcome release(long claim) {
        return commit(table().release(new ReleaseLease(claim, false)));
    }

    private LeaseTable table() {
        return new LeaseTable(stored, new CoordinatorTime(1, millis * 1_000_000, 1_000_000));
    }

    private PermitOutcome commit(Update<PermitOutcome> step) {
        if (step instanceof Update.Put<PermitOutcome> put) {
            stored = put.value().bytes();
            expiresAtMillis = put.expiresAtMillis();
        }
        return step.result();
    }
}
