package io.murmur.node;

import io.murmur.engine.Receiver;
import io.murmur.fixtures.Await;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.net.DescriptorShares;
import io.murmur.node.net.PeerLinks;
import io.murmur.node.net.PeerTraffic;
import io.murmur.node.net.Server;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.security.audit.AuditLog;
import io.murmur.simulation.contract.NetworkContract;
import io.murmur.spi.Network;
import io.murmur.spi.Requester;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.identity.NodeIdFile;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.Connection;
import io.murmur.transport.ConnectionSettings;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs the network contract, which the simulated network also passes, against real peer connections. */
class NodeNetworkContractTest extends NetworkContract {

    @TempDir
    Path folder = Path.of("");

    private static final Ring RING = RingPlanner.first(1, 1, List.of());

    private final Deque<Side> sides = new ArrayDeque<>();

    @Override
    protected Pair connect(Queue<Arrival> arrivalsAtA, Queue<Arrival> arrivalsAtB) {
        try {
            TestCluster cluster = new TestCluster(folder, List.of("a", "b"), Map.of());
            Side a = new Side(cluster.configuration("a"), arrivalsAtA);
            sides.push(a);
            Side b = new Side(cluster.configuration("b"), arrivalsAtB);
            sides.push(b);
            Await.until("the nodes are connected", () -> a.sees(b.id) && b.sees(a.id));
            return new Pair(a, b);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    protected void await(BooleanSupplier condition) {
        Await.until("the contract's condition", condition);
    }

    @AfterEach
    void stop() throws IOException {
        for (Side side : sides) {
            side.stop();
        }
    }

    /** The network layer of one node, without an engine. */
    private static final class Side implements Party {
        private final NodeId id;
        private final FileDisk disk;
        private final Clock clock = new SystemClock();
        private final EventLoopGroup acceptor;
        private final EventLoopGroup loops;
        private final EventLoop loop;
        private final PeerLinks links;

        Side(NodeConfiguration configuration, Queue<Arrival> arrivals) throws IOException {
            disk = FileDisk.open(configuration.data());
            id = NodeIdFile.loadOrCreate(disk);
            acceptor = Transport.loops(1, configuration.name() + "-acceptor");
            loops = Transport.loops(1, configuration.name() + "-loop");
            loop = loops.next();
            Server server = new Server(
                    configuration,
                    id,
                    clock,
                    () -> RING,
                    () -> "",
                    (node, claim, callback) -> callback.accept(null),
                    null,
                    AuditLog.withoutOutput(),
                    new ByteBudget(1 << 20, () -> false),
                    new ClientBuffers(1 << 20, System::nanoTime, line -> {}),
                    DescriptorShares.ofThisProcess(1, 0, 0, () -> 2),
                    new SlowLog(Duration.ZERO));
            Handshake.Hello hello =
                    new Handshake.Hello(ClusterVersion.SUPPORTED, configuration.cluster(), id, configuration.name());
            Bootstrap bootstrap = new Bootstrap().channel(Transport.channel());
            links = new PeerLinks(
                    id,
                    loop,
                    1,
                    new ConnectionSettings(
                            () -> hello,
                            null,
                            server::checkHandshake,
                            bootstrap,
                            null,
                            clock,
                            PeerMessageCodec::new,
                            new WireWriter()),
                    new PeerTraffic(),
                    node -> false,
                    new PeerLinks.Listener() {
                        @Override
                        public void received(NodeId from, Message message) {
                            arrivals.add(new Arrival(from, message));
                        }

                        @Override
                        public void onConnected(NodeId node, String address) {}

                        @Override
                        public void onConnectionFailed(String address, Connection.FailureKind why, String reason) {}
                    },
                    server);
            server.listen(acceptor, loops, remote -> new Arrivals(arrivals), client -> {
                throw new AssertionError("no client connects");
            });
            loop.execute(() -> links.connectTo(configuration.otherSeeds()));
        }

        boolean sees(NodeId other) {
            return loop.submit(() -> links.isAlive(other)).syncUninterruptibly().getNow();
        }

        void stop() throws IOException {
            loop.submit(links::close).syncUninterruptibly();
            acceptor.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
            loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
            disk.close();
        }

        @Override
        public NodeId id() {
            return id;
        }

        @Override
        public Network network() {
            return links;
        }

        @Override
        public Clock clock() {
            return clock;
        }

        @Override
        public void runOnEventLoop(Runnable task) {
            loop.execute(task);
        }
    }

    /** Records incoming messages. Replaces the engine in this test. */
    private record Arrivals(Queue<Arrival> arrivals) implements Receiver {
        @Override
        public void receive(NodeId from, Message message) {
            arrivals.add(new Arrival(from, message));
        }

        @Override
        public void call(
                ClientRequest request,
                long sinceNanos,
                Requester requester,
                Executor home,
                Consumer<ClientReply> reply) {
            throw new IllegalStateException("there is no client: " + request);
        }

        @Override
        public void prefetch(List<Key> keys) {}
    }
}
