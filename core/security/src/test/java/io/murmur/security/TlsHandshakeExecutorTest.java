package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the order of handshakes, and thereby {@link FairQueue}. Its thread is busy until {@link #computed} is called. */
@Timeout(30)
class TlsHandshakeExecutorTest {

    private final FairQueue queue = new FairQueue("test");
    private final CompletableFuture<Void> occupied = new CompletableFuture<>();
    private final BlockingQueue<String> computed = new LinkedBlockingQueue<>();
    private final TlsHandshakeExecutor started = new TlsHandshakeExecutor(queue, new RemoteChannel("started"));

    @BeforeEach
    void occupyThread() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        started.execute(() -> {
            begun.countDown();
            occupied.join();
        });
        begun.await();
    }

    @AfterEach
    void close() {
        occupied.complete(null);
        queue.close();
    }

    private Channel handshake(String host, String name) {
        Channel channel = new RemoteChannel(host);
        new TlsHandshakeExecutor(queue, channel).execute(() -> computed.add(name));
        return channel;
    }

    private List<String> computed(int count) throws InterruptedException {
        occupied.complete(null);
        List<String> names = new ArrayList<>();
        while (names.size() < count) {
            names.add(computed.take());
        }
        return names;
    }

    @Test
    void skipsTaskOfClosedConnection() throws Exception {
        handshake("a", "gone").close();
        handshake("a", "there");
        handshake("a", "gone").close();

        assertThat(computed(1)).containsExactly("there");
    }

    @Test
    void floodIsNotRejectedAndHardlyDelaysAnotherHost() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            handshake("flooding", "flood");
            if (i == 500) {
                handshake("other", "other");
            }
        }

        assertThat(computed(1_001).subList(0, 3)).contains("other");
    }

    @Test
    void continuesStartedHandshakeFirstAndThenAlternatesBetweenNewestAndOldest() throws Exception {
        List.of("1", "2", "3", "4").forEach(name -> handshake("a", name));
        started.execute(() -> computed.add("continued"));

        assertThat(computed(5)).containsExactly("continued", "4", "1", "3", "2");
    }

    @Test
    void dropsTasksOfClosedConnectionsBeforeTheirTurn() {
        List<Channel> closed = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            closed.add(handshake("a", "gone"));
            closed.getLast().close();
        }

        assertThat(closed.stream().filter(FairQueue::isWaiting)).hasSizeLessThan(20);
    }

    @Test
    void connectionThatWasServedAtOnceSharesTheWaitOfItsHost() throws Exception {
        Channel served = handshake("a", "served");
        Channel ofOtherHost = handshake("b", "served");
        computed(2);
        CompletableFuture<Void> occupiedAgain = new CompletableFuture<>();
        started.execute(() -> {
            computed.add("occupying");
            occupiedAgain.join();
        });
        computed(1);
        try {
            assertThat(FairQueue.isHostWaiting(served)).isFalse();

            handshake("a", "later");

            assertThat(FairQueue.isWaiting(served)).isFalse();
            assertThat(FairQueue.isHostWaiting(served)).isTrue();
            assertThat(FairQueue.isHostWaiting(ofOtherHost)).isFalse();
            assertThat(FairQueue.isHostWaiting(new RemoteChannel("a")))
                    .as("a connection that has sent nothing")
                    .isFalse();
        } finally {
            occupiedAgain.complete(null);
        }
    }

    @Test
    void readsNothingWhileWaiting() throws Exception {
        AtomicInteger reads = new AtomicInteger();
        Channel channel = handshake("a", "waiting");
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext context) {
                reads.incrementAndGet();
            }
        });

        channel.read();

        assertThat(FairQueue.isWaiting(channel)).isTrue();
        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(reads).hasValue(0);
        computed(1);
        assertThat(channel.config().isAutoRead()).isTrue();
        assertThat(reads).hasValue(1);
    }
}
