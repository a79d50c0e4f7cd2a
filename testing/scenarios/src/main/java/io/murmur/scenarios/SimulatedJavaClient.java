package io.murmur.scenarios;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.EXPENSIVE_RETRY;
import static io.murmur.client.internal.connection.CallOptions.PIN_TO_REGION;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.SHARE_GLOBAL_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.MurmurException;
import io.murmur.client.internal.connection.CallOptions;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.connection.RouterEnvironment;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientLibrary;
import io.murmur.simulation.ClientProcess;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.World;
import io.murmur.spi.Network;
import io.murmur.transport.Connection;
import io.murmur.transport.OutboundConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the Java client's {@link Router} on simulated time and connections. The seed decides how early it retries a slow
 * request, and whether its connections break, which causes immediate retries.
 */
final class SimulatedJavaClient implements ClientLibrary {

    private static final long MILLISECOND = 1_000_000;
    private static final long RECONNECT_NANOS = 20 * MILLISECOND;
    private static final List<Consistency> LOCAL_LEVELS =
            List.of(Consistency.LOCAL_ONE, Consistency.LOCAL_QUORUM, Consistency.LOCAL_SERIAL);

    private final World world;
    private final ClientProcess process;
    private final RandomGenerator random;
    private final Duration minAttemptTimeout;

    /** The probability that a connection breaks at a request, and again at its reply. */
    private final double breakProbability;

    /** The fraction of requests that start at the suggested node, which need not be a replica. */
    private final double suggestedFraction;

    private final Map<String, Router> routersByRegion = new HashMap<>();
    private final Map<String, NodeId> nodesByAddress = new HashMap<>();

    /** Periodic tasks wait here while no request is in flight, so that idle time costs nothing. */
    private final List<Runnable> suspended = new ArrayList<>();

    private int inFlight;

    SimulatedJavaClient(World world, ClientProcess process) {
        this.world = world;
        this.process = process;
        this.random = world.newRandom();
        this.minAttemptTimeout = Duration.ofMillis(random.nextInt(4) == 0 ? 1 : 50);
        this.breakProbability = random.nextBoolean() ? 0.05 : 0;
        this.suggestedFraction = random.nextBoolean() ? 1 : 0.3;
    }

    @Override
    public void call(NodeId node, RequestFactory request, Consumer<Outcome> callback) {
        Ring ring = world.newestRing();
        Member member = ring == null ? null : ring.member(node);
        if (ring == null || member == null) {
            process.schedule(ClusterScenario.CLIENT_TIMEOUT.toNanos(), () -> callback.accept(new Outcome(null, false)));
            return;
        }
        learnAddresses(ring);
        // A joining node is not among the members yet.
        nodesByAddress.put(member.address(), node);
        Router router = routersByRegion.computeIfAbsent(member.region(), region -> startRouter(region, ring));
        PendingCall call = newCall(request);
        if (random.nextDouble() < suggestedFraction) {
            call.prefer(router.links().add(member.address()));
        }
        inFlight++;
        suspended.forEach(Runnable::run);
        suspended.clear();
        // The callback runs as a separate event, because the future would swallow its exceptions.
        call.reply()
                .whenComplete((reply, failure) -> process.schedule(0, () -> {
                    inFlight--;
                    callback.accept(new Outcome(reply, call.effect() == MurmurException.Effect.UNKNOWN));
                }));
        router.submit(call);
    }

    private void learnAddresses(Ring ring) {
        ring.members().forEach(member -> nodesByAddress.put(member.address(), member.id()));
    }

    private Router startRouter(String region, Ring ring) {
        List<String> seeds = ring.members().stream().map(Member::address).toList();
        Router router = new Router(new Environment(), region, null, Integer.MAX_VALUE, minAttemptTimeout, seeds, null);
        router.start();
        return router;
    }

    /** Creates a call with the options that the client's API gives to this kind of request. */
    private PendingCall newCall(RequestFactory factory) {
        ClientRequest request = factory.create(0, 0, 0, null);
        return switch (request) {
            case ClientRequest.AtomicUpdate it
            when it.operation() instanceof AtomicOperation.PermitOperation ->
                newCall(factory, it.key(), WRITE.with(BATCH).with(SHARE_GLOBAL_COORDINATOR));
            case ClientRequest.View it -> {
                boolean isAwait = it.operation().type().isAwait();
                CallOptions options = CallOptions.writeIf(it.isWrite())
                        .withIf(isAwait, BATCH)
                        .withIf(it.isWrite() || isAwait, SHARE_COORDINATOR);
                yield newCall(factory, it.key(), options);
            }
            case ClientRequest.Commit it ->
                newCall(
                        factory,
                        it.steps().getFirst().request().key(),
                        EXPENSIVE_RETRY.withIf(it.commitId() != null, WRITE.with(RETRY_UNTIL_DEADLINE)));
            case ClientRequest.OneKey it -> newCall(factory, it.key(), CallOptions.writeIf(it.isWrite()));
            case ClientRequest.Preview it -> newCall(factory, it.key(), READ);
            case ClientRequest.AcquireTag it -> newCall(factory, it.key(), READ.with(BATCH));
            case ClientRequest.GetAll it -> newCall(factory, it.keys().getFirst(), READ.with(BATCH));
            case ClientRequest.PutAll it -> newCall(factory, it.keys().getFirst(), WRITE.with(BATCH));
            case ClientRequest.Clear it -> newCall(factory, Key.of(it.cache(), ""), WRITE.with(BATCH));
            case ClientRequest.GetKeys it -> newCall(factory, Key.of(it.cache(), ""), READ.with(BATCH));
            default -> throw new IllegalArgumentException("no workload sends this request: " + request);
        };
    }

    private PendingCall newCall(RequestFactory factory, Key key, CallOptions options) {
        long deadlineNanos = process.clock().monotonicNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
        Consistency level = factory.create(0, 0, 0, null).level();
        // The client pins only LOCAL_SERIAL. The checks need to know the region of the other local levels too.
        boolean isLocal = level != null && LOCAL_LEVELS.contains(level);
        return new PendingCall(
                key, factory::create, options.atLevel(level).withIf(isLocal, PIN_TO_REGION), deadlineNanos);
    }

    /** Runs a task periodically while requests are in flight, until it is cancelled. */
    private final class PeriodicTask {
        private final long periodNanos;
        private final Runnable task;
        private boolean isCancelled;

        PeriodicTask(long periodNanos, Runnable task) {
            this.periodNanos = periodNanos;
            this.task = task;
        }

        void schedule() {
            process.schedule(periodNanos, () -> {
                if (isCancelled) {
                    return;
                }
                task.run();
                if (inFlight > 0) {
                    schedule();
                } else {
                    suspended.add(this::schedule);
                }
            });
        }

        void cancel() {
            isCancelled = true;
        }
    }

    private final class Environment implements RouterEnvironment {
        @Override
        public Clock clock() {
            return process.clock();
        }

        @Override
        public RandomGenerator newRandom() {
            return world.newRandom();
        }

        @Override
        public void execute(Runnable task) {
            process.schedule(0, task);
        }

        @Override
        public Runnable schedule(long delayNanos, Runnable task) {
            return process.schedule(delayNanos, task);
        }

        @Override
        public Runnable repeat(long periodNanos, Runnable task) {
            PeriodicTask periodic = new PeriodicTask(periodNanos, task);
            periodic.schedule();
            return periodic::cancel;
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
            return new SimulatedConnection(address, listener);
        }
    }

    /** A connection with its own endpoint in the network. Requests that were sent before a break still arrive. */
    private final class SimulatedConnection implements OutboundConnection {
        private final String address;
        private final NodeId node;
        private final Connection.Listener listener;
        private final Network network;
        private final PeriodicTask monitor = new PeriodicTask(RECONNECT_NANOS, this::checkNode);
        private boolean isReady;

        SimulatedConnection(String address, Connection.Listener listener) {
            this.address = address;
            this.node = Objects.requireNonNull(nodesByAddress.get(address));
            this.listener = listener;
            this.network = world.addClient(
                            new NodeId(-3, random.nextLong()),
                            process.name(),
                            (from, message) -> process.whenRunning(() -> receive(message)))
                    .network();
        }

        private void checkNode() {
            if (!world.isUp(node)) {
                disconnect();
            } else if (!isReady) {
                isReady = true;
                Ring ring = world.ringOf(node);
                listener.onReady(new Handshake.Welcome(
                        ClusterVersion.CLIENT_PROTOCOLS.newest(),
                        "",
                        node,
                        address,
                        ring == null ? 0 : ring.epoch(),
                        null));
            }
        }

        private void receive(Message message) {
            if (message instanceof ClientReply.RingReply reply) {
                learnAddresses(reply.ring());
            }
            if (random.nextDouble() < breakProbability) {
                disconnect();
            } else if (isReady) {
                listener.onMessage(message);
            }
        }

        @Override
        public boolean send(Message message) {
            if (isReady) {
                network.send(node, message);
                if (random.nextDouble() < breakProbability) {
                    process.schedule(random.nextInt(4) * MILLISECOND, this::disconnect);
                }
            }
            return isReady;
        }

        @Override
        public void connect() {
            monitor.schedule();
        }

        @Override
        public void disconnect() {
            if (isReady) {
                isReady = false;
                world.count("client connections lost");
                process.schedule(0, () -> listener.onDisconnected(lastReason(), true));
            }
        }

        @Override
        public void close() {
            monitor.cancel();
            disconnect();
        }

        @Override
        public CompletableFuture<Void> terminated() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public String address() {
            return address;
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public String lastReason() {
            return "connection reset";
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
    }
}
