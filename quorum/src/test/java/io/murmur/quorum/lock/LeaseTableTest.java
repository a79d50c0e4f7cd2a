package io.murmur.quorum.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.lock.Permits;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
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
    void snapshotOmitsTheClaimsThatHaveTimedOut() {
        long token = acquire(1, 1, 1, 0).result().value();
        acquire(2, 1, 1, 100);
        byte[] record = Objects.requireNonNull(stored);
        List<LeaseSnapshot.Lease> holders = List.of(new LeaseSnapshot.Lease(1, 1, token));

        assertThat(LeaseTable.snapshot(record, 0)).isEqualTo(new LeaseSnapshot(holders, 1));
        assertThat(LeaseTable.snapshot(record, LEASE_MILLIS - 1)).isEqualTo(new LeaseSnapshot(holders, 0));
        assertThat(LeaseTable.snapshot(record, LEASE_MILLIS).holders()).isEmpty();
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
    void eachRequestIsDecidedByItsOwnLimit() {
        acquire(1, 2, 2, 0);

        assertThat(acquire(2, 2, 5, 0).result().isGranted()).isTrue();
        assertThat(acquire(3, 1, 2, 0).result().isGranted()).isFalse();
        assertThat(acquire(4, 2, 5, 0).result().isGranted()).isFalse();
        assertThat(acquire(5, 1, 5, 0).result().isGranted()).isTrue();
    }

    @Test
    void downgradeWakesTheReadersAheadOfTheNextWriter() {
        int all = Permits.READ_WRITE_PERMITS;
        acquire(1, all, all, 0);
        acquire(2, 1, all, 100);
        acquire(3, 1, all, 100);
        acquire(4, all, all, 100);
        acquire(5, 1, all, 100);

        assertThat(commit(table().downgrade(4)).readyClaims()).isEmpty();
        assertThat(commit(table().downgrade(1)).readyClaims()).containsExactly(2L, 3L);
    }

    @Test
    void holdersAreBoundedAndLeaveCapacityForTheQueue() {
        int all = Permits.READ_WRITE_PERMITS;
        acquire(0, 1, all, 0);
        // The record ends with its claims, each of which starts with its id.
        byte[] one = Objects.requireNonNull(stored);
        acquire(1, 1, all, 0);
        int claimBytes = Objects.requireNonNull(stored).length - one.length;
        ByteBuffer full = ByteBuffer.allocate(one.length + (LeaseTable.MAX_HOLDERS - 1) * claimBytes)
                .put(one);
        for (long claim = 1; full.hasRemaining(); claim++) {
            full.putLong(claim).put(one, one.length - claimBytes + Long.BYTES, claimBytes - Long.BYTES);
        }
        stored = full.array();

        assertThat(acquire(-1, 1, all, 100).result().isGranted()).isFalse();
        assertThat(release(0).readyClaims()).containsExactly(-1L);
    }

    @Test
    @Tag("soak")
    void queueIsBounded() {
        for (int claim = 0; claim <= LeaseTable.MAX_QUEUED; claim++) {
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
