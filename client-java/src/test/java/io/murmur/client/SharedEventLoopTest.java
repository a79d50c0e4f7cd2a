package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.ClientRequest;
import io.murmur.transport.Transport;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SharedEventLoopTest {

    private final FakeCluster cluster = FakeCluster.of(2);
    private final List<EventLoopGroup> groups = new ArrayList<>();

    /** An NIO loop that exposes whether it has timers. */
    private static final class InspectedLoop extends SingleThreadIoEventLoop {
        InspectedLoop() {
            super(null, Executors.defaultThreadFactory(), NioIoHandler.newFactory());
        }

        boolean hasTimers() {
            return CompletableFuture.supplyAsync(() -> nextScheduledTaskNano() >= 0, this)
                    .join();
        }
    }

    @AfterEach
    void close() {
        cluster.close();
        groups.forEach(group -> group.shutdownGracefully(0, 5, TimeUnit.SECONDS));
    }

    private MurmurClient client(EventLoopGroup group) {
        groups.add(group);
        return cluster.client(builder -> builder.eventLoopGroup(group).token("token"));
    }

    private CompletableFuture<?> pendingRequest(MurmurClient client) {
        cluster.node(2).close();
        FakeCluster.await(() -> client.connectedNodeCount() == 1);
        cluster.node(1).when(ClientRequest.Get.class, cluster.node(1).hold());
        CompletableFuture<?> pending = FakeCluster.texts(client).async().get("k");
        FakeCluster.await(() -> cluster.node(1).held() == 1);
        return pending;
    }

    @Test
    void closeFailsRequestsAndLeavesNothingOnTheLoop() {
        InspectedLoop loop = new InspectedLoop();
        MurmurClient client = client(loop);
        CompletableFuture<?> pending = pendingRequest(client);
        assertThat(loop.hasTimers()).isTrue();

        client.close();

        assertThat(pending).isCompletedExceptionally();
        assertThat(loop.isShuttingDown()).isFalse();
        assertThat(loop.hasTimers()).isFalse();
        FakeCluster.await(() -> cluster.node(1).connections() == 0);
        assertThatThrownBy(() -> FakeCluster.texts(client).get("k")).hasMessageContaining("closed");
    }

    @Test
    void shuttingTheGroupDownClosesTheClient() {
        EventLoopGroup group = Transport.loops(1, "shared");
        MurmurClient client = client(group);
        CompletableFuture<?> pending = pendingRequest(client);

        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();

        assertThatThrownBy(pending::join).hasCauseInstanceOf(ConnectionException.class);
        assertThatThrownBy(() -> FakeCluster.texts(client).get("k")).hasMessageContaining("closed");
        assertThatThrownBy(() -> client(group)).hasMessageContaining("shut down");
    }

    @Test
    void rejectsBlockingOnEveryLoop() {
        EventLoopGroup group = Transport.loops(2, "shared");
        Cache<String, String> cache = FakeCluster.texts(client(group));
        LoadingCache<String, String> loading = cache.loading(Optional::of);
        List<Runnable> blocking =
                List.of(() -> cache.get("k"), () -> loading.getAll(List.of("k")), () -> client(group));

        for (EventExecutor loop : group) {
            for (Runnable operation : blocking) {
                assertThatThrownBy(CompletableFuture.runAsync(operation, loop)::join)
                        .hasCauseInstanceOf(IllegalStateException.class);
            }
        }
    }

    @Test
    void rejectsOtherTransports() {
        assertThatThrownBy(() -> client(new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory())))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("NIO or epoll");
    }
}
