package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class TlsHandshakeExecutorTest {

    private final TlsHandshakeExecutor handshakes = new TlsHandshakeExecutor("test");
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final CountDownLatch occupied = new CountDownLatch(1);

    @AfterEach
    void close() {
        handshakes.close();
        channel.finishAndReleaseAll();
    }

    private void blockExecutor() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        handshakes.forChannel(channel).execute(() -> {
            begun.countDown();
            try {
                occupied.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        begun.await();
    }

    @Test
    void skipsTaskOfClosedConnection() throws Exception {
        List<String> computed = new CopyOnWriteArrayList<>();
        CountDownLatch done = new CountDownLatch(1);
        EmbeddedChannel gone = new EmbeddedChannel();
        blockExecutor();

        handshakes.forChannel(gone).execute(() -> computed.add("gone"));
        handshakes.forChannel(channel).execute(() -> {
            computed.add("there");
            done.countDown();
        });
        gone.close();
        occupied.countDown();

        done.await();
        assertThat(computed).containsExactly("there");
    }

    @Test
    void rejectsTaskWhenQueueIsFull() throws Exception {
        blockExecutor();
        for (int i = 0; i < TlsHandshakeExecutor.MAX_WAITING; i++) {
            handshakes.forChannel(channel).execute(() -> {});
        }

        assertThatThrownBy(() -> handshakes.forChannel(channel).execute(() -> {}))
                .isInstanceOf(RejectedExecutionException.class)
                .hasMessageContaining("too many TLS handshakes are queued");
        occupied.countDown();
    }
}
