package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MemoryReservationTest {

    private final ByteBudget budget = new ByteBudget(800, () -> false);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private boolean hasTimedOut;

    private final MemoryReservation reservation =
            new MemoryReservation(budget, channel.eventLoop(), new MemoryReservation.Listener() {
                @Override
                public void onGranted() {}

                @Override
                public void onReceiveTimeout() {
                    hasTimedOut = true;
                }
            });

    @Test
    void unusedGrantTimesOutWhileOthersWait() {
        assertThat(budget.tryReserve(700, 0)).isTrue();
        assertThat(reservation.tryReserve(700)).isFalse();
        budget.await(700, 0, 0, Runnable::run, () -> {});
        passReceiveTimeout();
        assertThat(hasTimedOut).isFalse();

        budget.release(700, null);
        passReceiveTimeout();

        assertThat(hasTimedOut).isTrue();
    }

    private void passReceiveTimeout() {
        channel.runPendingTasks();
        channel.advanceTimeBy(MemoryReservation.RECEIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        channel.runPendingTasks();
    }
}
