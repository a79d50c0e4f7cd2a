package io.murmur.protocol.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import java.util.List;
import org.junit.jupiter.api.Test;

class PermitsTest {
    @Test
    void rejectsWrongKeysAndParametersOutOfRange() {
        Key lock = Permits.lockKey("a");
        Key limiter = Permits.limiterKey("a");
        AcquireLease acquire = new AcquireLease(1, 1, 1, 1000, 0);
        TakePermits take = new TakePermits(1, 1, 1_000_000, 0);

        assertThat(List.of(lock, limiter, Key.of("default", "lock:a")))
                .filteredOn(key -> Permits.isValid(key, acquire))
                .containsExactly(lock);
        assertThat(List.of(lock, limiter))
                .filteredOn(key -> Permits.isValid(key, take))
                .containsExactly(limiter);
        assertThat(List.of(
                        new AcquireLease(1, 0, 1, 1000, 0),
                        new AcquireLease(1, 2, 1, 1000, 0),
                        new AcquireLease(1, 1, 1, 999, 0),
                        new AcquireLease(1, 1, 1, 1000, 251)))
                .noneMatch(operation -> Permits.isValid(lock, operation));
        assertThat(List.<PermitOperation>of(
                        new TakePermits(-1, 1, 1_000_000, 0),
                        new TakePermits(1, 1, 0, 0),
                        new TakePermits(1, 0, 1_000_000, 0),
                        new SetRate(0, 1_000_000, true),
                        new SetRate(1, 0, true),
                        new TakePermits(1, 1, 1_000_000, -1)))
                .noneMatch(operation -> Permits.isValid(limiter, operation));
    }
}
