package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Clock;
import io.murmur.model.HybridClock;
import io.murmur.model.InvariantError;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.HeapShare;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the limits on promises in memory, and the floor that covers forgotten promises. */
class CasAcceptorTest {

    private static final Clock CLOCK = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 1_000;
        }
    };

    private static CasAcceptor acceptor(long greatestPromise) {
        HybridClock clock = new HybridClock(ShardTestBench.SELF, CLOCK, Duration.ofMillis(500));
        return new CasAcceptor(
                QuorumSettings.of(Map.of(), 0),
                clock,
                new ShardTestBench.ManualStorage(),
                greatestPromise,
                greatestPromise);
    }

    @Test
    void evictedPromiseRaisesSlotFloor() {
        CasAcceptor acceptor = acceptor(0);
        Version first = version(1_000, SECOND);
        acceptor.prepare(KEY, first, 1);
        for (int number = 0; number < CasAcceptor.MAX_KEYS; number++) {
            acceptor.prepare(Key.of("cache", "other" + number), version(900, SECOND), number);
        }

        assertThat(acceptor.size()).isEqualTo(CasAcceptor.MAX_KEYS);
        assertThat(acceptor.prepare(KEY, first, 2)).isNotNull().isGreaterThanOrEqualTo(first);
        assertThat(acceptor.prepare(KEY, version(1_001, SECOND), 3)).isNull();
        assertThat(acceptor.timestamp()).isEqualTo(version(1_001, SECOND).timestamp());
    }

    @Test
    void limitsPromisesByKeyBytes() {
        CasAcceptor acceptor = acceptor(0);
        int length = 1 << 15;
        int limit = (int) (HeapShare.PROMISES.of(HeapShare.AMPLE_HEAP_BYTES) / (length + CasAcceptor.PROMISE_BYTES));
        Version first = version(1_000, SECOND);
        acceptor.prepare(KEY, first, 1);
        for (int number = 0; number < limit * 2; number++) {
            byte[] bytes = new byte[length];
            bytes[0] = (byte) number;
            bytes[1] = (byte) (number >> 8);
            acceptor.prepare(new Key("cache", bytes), version(900, SECOND), number);
        }

        assertThat(acceptor.size()).isEqualTo(limit);
        assertThat(acceptor.prepare(KEY, first, 2)).isNotNull().isGreaterThanOrEqualTo(first);
        assertThat(acceptor.prepare(Key.of("cache", "short"), first, 3)).isNull();
    }

    @Test
    void restartTreatsBallotsUpToStoredMaximumAsPromised() {
        CasAcceptor acceptor = acceptor(version(1_000, SECOND).timestamp());

        assertThat(acceptor.prepare(KEY, version(1_000, SECOND), 1)).isNotNull();
        assertThat(acceptor.preemptingBallot(KEY, version(999, SECOND))).isNotNull();
        assertThat(acceptor.preemptingBallot(KEY, version(1_001, SECOND))).isNull();
        assertThat(acceptor.timestamp()).isEqualTo(version(1_000, SECOND).timestamp());
    }

    @Test
    void retiresPromiseOnceCellReachesBallot() {
        CasAcceptor acceptor = acceptor(0);
        acceptor.prepare(KEY, version(1_000, SECOND), 1);

        acceptor.onStored(KEY, version(999, SECOND));
        assertThat(acceptor.size()).isEqualTo(1);
        assertThat(acceptor.mayHaveRetiredPromise(KEY, version(1, SECOND))).isFalse();
        acceptor.onStored(KEY, version(1_000, SECOND));
        assertThat(acceptor.size()).isZero();
        assertThat(acceptor.mayHaveRetiredPromise(KEY, version(1_000, SECOND))).isTrue();
        assertThat(acceptor.mayHaveRetiredPromise(KEY, version(1_001, SECOND))).isFalse();
        assertThat(acceptor.mayHaveRetiredPromise(Key.of("cache", "other"), version(1, SECOND)))
                .isFalse();
    }

    @Test
    void lowerPromiseFailsCheck() {
        CasAcceptor acceptor = acceptor(0);
        Version ballot = version(1_000, SECOND);
        acceptor.prepare(KEY, ballot, 1);

        assertThatThrownBy(() -> acceptor.accept(KEY, ballot, version(999, SECOND), 2))
                .isInstanceOf(InvariantError.class);
    }

    @Test
    void promiseAboveDurableBoundFailsCheck() {
        PromiseBound bound = new PromiseBound(new ShardTestBench.ManualStorage(), Duration.ofMillis(500));
        bound.whenCovered(version(1_000, SECOND), outcome -> {});
        bound.checkCovers(version(1_000, SECOND));

        assertThatThrownBy(() -> bound.checkCovers(version(2_000, SECOND))).isInstanceOf(InvariantError.class);
    }
}
