package io.murmur.engine.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.Uptime;
import io.murmur.spi.ClockStatus;
import io.murmur.spi.Loop;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClockMonitorTest {

    private static final Member SELF = new Member(new NodeId(1, 1), "a", "host", 7000, "region", "zone", 1);

    private LongConsumer afterStall = millis -> {};

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void stallIsNotAClockError(int readsBeforeStall) {
        ClockMonitor monitor = new ClockMonitor(
                new ClockMonitor.Environment(
                        SELF.id(),
                        new StallingClock(readsBeforeStall),
                        new IdleLoop(),
                        (to, message) -> {},
                        () -> new Uptime(1, 0),
                        node -> false,
                        () -> {},
                        status -> {}),
                Duration.ofMillis(500));
        // A shard resumes before the control loop, and issues a version.
        afterStall = monitor::raiseHighWater;

        monitor.ringChanged(RingPlanner.first(16, 1, List.of(SELF)));

        assertThat(monitor.status()).isEqualTo(ClockStatus.TRUSTED);
        assertThat(monitor.clock().leadMillis()).isZero();
    }

    /** A correct clock whose caller stalls for ten seconds after one of its reads. */
    private final class StallingClock implements Clock {
        private long millis = 1_000_000;
        private int readsLeft;

        StallingClock(int readsBeforeStall) {
            readsLeft = readsBeforeStall;
        }

        @Override
        public long monotonicNanos() {
            return wallMillis() * ClusterClock.NANOS_PER_MILLI;
        }

        @Override
        public long wallMillis() {
            long result = millis;
            if (--readsLeft == 0) {
                millis += 10_000;
                afterStall.accept(millis);
            }
            return result;
        }
    }

    private static final class IdleLoop implements Loop {
        @Override
        public boolean isCurrent() {
            return true;
        }

        @Override
        public Timers timers() {
            return (delay, task) -> () -> {};
        }

        @Override
        public void execute(Runnable task) {}
    }
}
