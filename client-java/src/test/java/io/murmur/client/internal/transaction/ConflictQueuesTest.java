package io.murmur.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.internal.transaction.ConflictQueues.Subject;
import io.murmur.client.internal.transaction.ConflictQueues.Ticket;
import io.murmur.model.Key;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ConflictQueuesTest {
    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final Key KEY = Key.of("cache", "map");
    private static final Subject FIELD = new Subject(KEY, ByteBuffer.wrap(new byte[] {1}));

    private final ConflictQueues queues = new ConflictQueues();
    private final Ticket first = queues.newTicket(HOUR_NANOS);

    @Test
    void readerWaitsOnlyForTransactionsOnTheSameElement() throws InterruptedException {
        first.join(FIELD);
        Ticket second = queues.newTicket(HOUR_NANOS);
        second.joinIfQueued(new Subject(KEY, ByteBuffer.wrap(new byte[] {2})));
        assertThat(second.key()).isNull();

        Thread reader = new Thread(() -> second.joinIfQueued(FIELD));
        reader.start();
        while (reader.isAlive() && reader.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
        }
        assertThat(reader.isAlive()).isTrue();
        first.leave();
        reader.join();

        assertThat(second.key()).isEqualTo(KEY);
    }

    @Test
    void stopsWaitingIfTheQueueHasStalled() {
        first.join(FIELD);
        Ticket second = queues.newTicket(1);

        second.join(FIELD);

        assertThat(second.key()).isEqualTo(KEY);
    }
}
