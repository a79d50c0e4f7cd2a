package io.murmur.scenarios.redis;

import io.murmur.datatypes.page.Workers;
import io.murmur.engine.Engine;
import io.murmur.model.Consistency;
import io.murmur.model.Limits;
import io.murmur.model.ring.Caches;
import io.murmur.node.redis.ChangeAdapter;
import io.murmur.node.redis.DataAdapter;
import io.murmur.node.redis.NodeInfoAdapter;
import io.murmur.node.redis.PubSubAdapter;
import io.murmur.redis.RespPort;
import io.murmur.redis.RespSettings;
import io.murmur.redis.backend.Backend;
import io.murmur.redis.backend.ClusterBackend;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.server.RespServer;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.CommandWorkerPool;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.audit.AuditLog;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.HeapShare;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The production Redis server of a simulated node, connected to its engine by the node's adapters. It has no topology,
 * so it never redirects a client. It cannot run scripts or large reads, which block a worker thread.
 */
public final class SimulatedRedisPort {

    /** So short that clients receive the errors of commands that time out. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final long HEAP_BYTES = HeapShare.AMPLE_HEAP_BYTES;
    private static final int MAX_CONNECTIONS = 1_000;
    private static final Duration HINT_WINDOW = Duration.ofMinutes(30);

    private final Engine engine;
    private final NodeEnvironment environment;
    private final RedisMutation mutation;
    private final List<EventLoop> loops = new ArrayList<>();
    private final Map<ServerMode, ChannelHandler> initializers = new EnumMap<>(ServerMode.class);
    private final RespServer server;

    /** Starts the server, with the standalone port and the cluster port. */
    public SimulatedRedisPort(Engine engine, Caches caches, NodeEnvironment environment, RedisMutation mutation)
            throws IOException {
        this.engine = engine;
        this.environment = environment;
        this.mutation = mutation;
        engine.shards()
                .forEach(shard -> loops.add(new SimulatedEventLoop(shard.index(), shard.loop(), environment.clock())));
        EventLoop first = loops.getFirst();
        ClientBuffers buffers = new ClientBuffers(
                HeapShare.CLIENT_BUFFERS.of(HEAP_BYTES), environment.clock()::monotonicNanos, line -> {});
        PubSubAdapter pubSub = new PubSubAdapter(
                environment.id(),
                engine,
                (to, message) -> first.execute(() -> environment.network().send(to, message)),
                HeapShare.PUB_SUB.of(HEAP_BYTES),
                buffers.state(),
                environment.random());
        Channels channels = pubSub.channels();
        pubSub.start(first);
        NodeInfo.Profile profile = new NodeInfo.Profile(
                environment.id(),
                "node",
                "simulated",
                "0",
                "localhost",
                Path.of("data"),
                loops.size(),
                Limits.DEFAULT,
                TIMEOUT,
                TIMEOUT);
        Backend backend = new Backend(
                mutation.mutateDataBackend(new DataAdapter(engine)),
                new ChangeAdapter(engine),
                new Cluster(),
                pubSub,
                new NodeInfoAdapter(profile, engine.clock(), caches, engine, () -> true, () -> false));
        RespPort port = new RespPort(
                new RespSettings(
                        0,
                        List.of(),
                        ClusterScenario.CACHE,
                        MAX_CONNECTIONS,
                        false,
                        false,
                        Consistency.SERIAL,
                        CommandOrder.FULL,
                        HINT_WINDOW,
                        HEAP_BYTES),
                backend,
                new Sessions(),
                channels,
                new SlowLog(TIMEOUT),
                null,
                AuditLog.withoutOutput(),
                new ByteBudget(HeapShare.LARGE_REQUESTS.of(HEAP_BYTES), () -> false),
                buffers,
                () -> MAX_CONNECTIONS,
                List::of);
        this.server = port.server();
        server.listen(
                first,
                first,
                channel -> {},
                Map.of(
                        ServerMode.STANDALONE,
                        binding(ServerMode.STANDALONE),
                        ServerMode.CLUSTER,
                        binding(ServerMode.CLUSTER)));
    }

    private RespServer.Binding binding(ServerMode mode) {
        return bootstrap -> {
            initializers.put(mode, bootstrap.config().childHandler());
            return new EmbeddedChannel();
        };
    }

    /** Serves a new connection on a random event loop. */
    void accept(SimulatedSocket socket, ServerMode mode) {
        if (mutation.pacesCommands()) {
            socket.pipeline().addLast(new CommandPacer());
        }
        socket.pipeline().addLast(initializers.get(mutation.mutateServerMode(mode)));
        loops.get(environment.random().nextInt(loops.size())).register(socket);
    }

    /** Closes each connection after its pending replies, as a node does that shuts down. */
    public void drain(Runnable callback) {
        server.drain(null);
        awaitReplies(callback);
    }

    private void awaitReplies(Runnable callback) {
        if (server.hasPendingReplies()) {
            environment.timers().after(Duration.ofMillis(5), () -> awaitReplies(callback));
        } else {
            callback.run();
        }
    }

    private final class Sessions implements SessionEnvironment {
        @Override
        public long nanoTime() {
            return environment.clock().monotonicNanos();
        }

        @Override
        public RandomGenerator random() {
            return environment.random();
        }

        @Override
        public Workers workers(CommandWorkerPool pool) {
            return environment.background()::execute;
        }

        @Override
        public boolean hasPeerClosed(Channel channel, long sinceNanos) {
            return ((SimulatedSocket) channel).hasPeerClosed(nanoTime() - sinceNanos);
        }
    }

    private final class Cluster implements ClusterBackend {
        @Override
        public boolean wasIsolatedSince(long nanos) {
            return engine.wasIsolatedSince(nanos);
        }

        @Override
        public boolean isExternalClient(SocketAddress client) {
            return false;
        }

        @Override
        public boolean hasFault() {
            return false;
        }

        @Override
        public @Nullable String notReadyBecause() {
            return engine.ring() == null ? "the node has no ring" : null;
        }

        @Override
        public CompletableFuture<RedisTopology> topology() {
            throw new UnsupportedOperationException("the topology is not simulated");
        }

        @Override
        public CompletableFuture<Optional<String>> alterCache(String cache, List<String> settings) {
            throw new UnsupportedOperationException("the caches are fixed");
        }

        @Override
        public CompletableFuture<Optional<String>> createDatabase(String cache) {
            throw new UnsupportedOperationException("the caches are fixed");
        }
    }
}
