package io.murmur.client.internal.connection;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.transport.Connection;
import io.murmur.transport.OutboundConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Runs a router on one thread, with simulated time and network delays. */
class NearestZoneTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    private final Environment environment = new Environment();
    private final List<Node> nodes = new ArrayList<>();
    private final List<NodeId> owners = new ArrayList<>();

    /** Adds a replica of all keys. The first letter of its name is its zone. */
    private Node replica(String name, int roundTripMicros) {
        Node node = new Node(new Member(new NodeId(0, nodes.size() + 1), name, name, 1, "r", name.substring(0, 1), 1));
        node.roundTripMicros = () -> roundTripMicros;
        nodes.add(node);
        owners.add(node.member.id());
        return node;
    }

    private Router start(@Nullable String zone) {
        Router router = new Router(
                environment, null, zone, 1, SECOND, List.of(nodes.getFirst().address()), null);
        router.start();
        environment.run(SECOND);
        return router;
    }

    /** Returns the names of the nodes that the router selects for a series of requests. */
    private Set<String> selected(Router router, CallOptions options) {
        Set<String> names = new TreeSet<>();
        for (int i = 0; i < 12; i++) {
            PendingCall call = new PendingCall(
                    Key.of("c", "k"), (id, epoch, end, _) -> new ClientRequest.GetRing(id, epoch, end), options, 0);
            Link link = router.links().choose(call, router.ring(), false, environment.nanos);
            names.add(Objects.requireNonNull(link).address().replace(":1", ""));
        }
        return names;
    }

    @Test
    void routesAsIfTheNearestZoneWereConfigured() {
        replica("a", 1_100);
        replica("b", 100);
        replica("c", 600);

        for (Router router : List.of(start(null), start("b"))) {
            for (CallOptions options : List.of(READ, WRITE, READ.with(BATCH))) {
                assertThat(selected(router, options)).containsExactly("b");
            }
            assertThat(selected(router, WRITE.with(SHARE_COORDINATOR))).containsExactly("a");
        }
    }

    @Test
    void spreadsRequestsOverZonesThatAreAboutEquallyNear() {
        replica("a", 250);
        replica("b", 100);
        replica("c", 180);
        Router router = start(null);

        assertThat(selected(router, READ)).containsExactly("a", "b", "c");
        assertThat(selected(router, WRITE.with(BATCH))).containsExactly("a");
    }

    @Test
    void treatsTheNodesOfAZoneAlike() {
        replica("a1", 20);
        replica("a2", 400);
        replica("b", 1_000);

        assertThat(selected(start(null), READ)).containsExactly("a1", "a2");
    }

    @Test
    void concurrentRequestsStayInOneZoneIfTheirNodeIsNoReplica() {
        for (String name : List.of("a1", "a2", "b1", "b2", "c1", "c2")) {
            replica(name, 100);
        }
        Router router = start(null);
        List<List<NodeId>> halves = List.of(
                List.of(owners.get(0), owners.get(2), owners.get(4)),
                List.of(owners.get(3), owners.get(5), owners.get(1)));
        List<Member> members = nodes.stream().map(node -> node.member).toList();
        Ring ring = new Ring(1, 2, 3, members, halves);

        Set<String> names = new TreeSet<>();
        for (int i = 0; i < 40; i++) {
            PendingCall call = new PendingCall(
                    Key.of("c", "k" + i), (id, epoch, end, _) -> new ClientRequest.GetRing(id, epoch, end), READ, 0);
            names.add(Objects.requireNonNull(router.links().choose(call, ring, true, environment.nanos))
                    .address());
        }

        assertThat(names)
                .hasSize(2)
                .map(name -> name.charAt(0))
                .containsOnly(names.iterator().next().charAt(0));
    }

    @Test
    void usesTheNearestReplicaThatIsConnected() {
        replica("a", 2_000);
        Node second = replica("b", 1_000);
        owners.remove(replica("c", 100).member.id());
        Router router = start(null);
        assertThat(selected(router, READ)).containsExactly("b");

        second.disconnect();

        assertThat(selected(router, READ)).containsExactly("a");
    }

    @Test
    void ignoresLoadButFollowsALastingChange() {
        replica("a", 1_000);
        Node near = replica("b", 100);
        near.roundTripMicros = () -> near.pings % 5 == 0 ? 100 : 5_000;
        Router router = start(null);
        for (int minute = 0; minute < 10; minute++) {
            assertThat(selected(router, READ)).containsExactly("b");
            environment.run(Duration.ofMinutes(1));
        }

        near.roundTripMicros = () -> 5_000;
        near.pings = 0;
        environment.run(Duration.ofMinutes(17));

        assertThat(selected(router, READ)).containsExactly("a");
        assertThat(near.pings).isBetween(67, 69);
    }

    @Test
    void measuresAZoneSoonAfterItBecomesReachable() {
        replica("a", 1_000);
        Node late = replica("b", 100);
        late.isUp = false;
        Router router = start(null);
        environment.run(Duration.ofMinutes(3));

        late.isUp = true;
        late.connect();
        environment.run(SECOND);

        assertThat(selected(router, READ)).containsExactly("b");
    }

    @Test
    void sendsNoPingsWithOneZone() {
        replica("a1", 100);
        replica("a2", 1_000);

        assertThat(selected(start(null), READ)).containsExactly("a1", "a2");
        assertThat(nodes).extracting(node -> node.pings).containsExactly(0, 0);
    }

    @Test
    void prefersTheConfiguredZoneWithoutPings() {
        replica("a", 100);
        replica("b", 1_000);

        assertThat(selected(start("b"), READ)).containsExactly("b");
        assertThat(nodes).extracting(node -> node.pings).containsExactly(0, 0);
    }

    @Test
    void warnsOnceOfAnUnknownZoneAndMeasuresUntilANodeHasIt() {
        replica("b", 100);
        replica("a", 1_000);
        Logger logger = (Logger) LoggerFactory.getLogger(Links.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            Router router = start("x");
            // The client fetches the ring once a minute.
            environment.run(Duration.ofSeconds(61));
            assertThat(selected(router, READ)).containsExactly("b");

            replica("x", 2_000);
            environment.run(Duration.ofSeconds(61));
            assertThat(selected(router, READ)).containsExactly("x");
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list).singleElement().asString().contains("WARN", "zone 'x'", "[a, b]");
    }

    /** A connection to a node that answers each request with the ring. */
    private final class Node implements OutboundConnection {
        private final Member member;
        private IntSupplier roundTripMicros = () -> 0;
        private Connection.@Nullable Listener listener;
        private boolean isUp = true;
        private boolean isReady;
        private int pings;

        Node(Member member) {
            this.member = member;
        }

        @Override
        public void connect() {
            environment.execute(() -> {
                isReady = isUp;
                if (isReady) {
                    int protocol = ClusterVersion.CLIENT_PROTOCOLS.newest();
                    Objects.requireNonNull(listener)
                            .onReady(new Handshake.Welcome(protocol, "", member.id(), member.name(), 1, null));
                }
            });
        }

        @Override
        public boolean send(Message request) {
            pings += request.id() < 0 ? 1 : 0;
            List<Member> members = nodes.stream().map(node -> node.member).toList();
            Ring ring = new Ring(1, 1, owners.size(), members, List.of(List.copyOf(owners)));
            Connection.Listener receiver = Objects.requireNonNull(listener);
            environment.schedule(
                    roundTripMicros.getAsInt() * 1_000L,
                    () -> receiver.onMessage(new ClientReply.RingReply(request.id(), 1, ring, 1, 0)));
            return true;
        }

        @Override
        public String address() {
            return member.address();
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public String lastReason() {
            return "down";
        }

        @Override
        public Connection.FailureKind failureKind() {
            return Connection.FailureKind.TRANSIENT;
        }

        @Override
        public long lastWrite() {
            return 0;
        }

        @Override
        public boolean mayHaveBeenSent(long write) {
            return true;
        }

        @Override
        public void disconnect() {
            isReady = false;
        }

        @Override
        public void close() {
            disconnect();
        }

        @Override
        public CompletableFuture<Void> terminated() {
            return CompletableFuture.completedFuture(null);
        }
    }

    private record Event(long nanos, Runnable task) {}

    private final class Environment implements RouterEnvironment, Clock {
        private final Queue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::nanos));
        private long nanos;

        void run(Duration time) {
            long end = nanos + time.toNanos();
            while (nanos < end) {
                Event next = events.remove();
                nanos = next.nanos();
                next.task().run();
            }
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }

        @Override
        public long wallMillis() {
            return 1;
        }

        @Override
        public Clock clock() {
            return this;
        }

        @Override
        public RandomGenerator newRandom() {
            return new Random(1);
        }

        @Override
        public void execute(Runnable task) {
            schedule(0, task);
        }

        @Override
        public Runnable schedule(long delayNanos, Runnable task) {
            events.add(new Event(nanos + delayNanos, task));
            return () -> {};
        }

        @Override
        public Runnable repeat(long periodNanos, Runnable task) {
            return schedule(periodNanos, () -> {
                task.run();
                repeat(periodNanos, task);
            });
        }

        @Override
        public Runnable onTermination(Runnable task) {
            return () -> {};
        }

        @Override
        public boolean inEventLoop() {
            return true;
        }

        @Override
        public OutboundConnection newConnection(
                String address, Function<Handshake.Welcome, @Nullable String> validator, Connection.Listener listener) {
            Node node = nodes.stream()
                    .filter(each -> each.address().equals(address))
                    .findFirst()
                    .orElseThrow();
            node.listener = listener;
            return node;
        }
    }
}
