package io.murmur.simulation;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Read;
import io.murmur.simulation.Operation.Result;
import io.murmur.simulation.Operation.Written;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends the requests of a script one at a time, and records their start times, end times and results.
 *
 * <p>If retries are enabled, about half of the clients retry through a random node after a failure or a short delay. A
 * retried write must still take effect only once. A request that times out has an unknown outcome.
 */
final class SimulatedClient {

    private static final int MAX_ATTEMPTS = 5;
    private static final long MIN_WAIT_MILLIS = 50;
    private static final long MAX_WAIT_MILLIS = 400;

    private final String name;
    private final World world;
    private final ClientEnvironment environment;
    private final History history;
    private final ClientScript script;
    private final Duration timeout;
    private final Supplier<List<NodeId>> coordinators;
    private final RandomGenerator random;
    private final boolean isRetrying;
    /** The offset of the client's clock from the simulated time. */
    private final long skewMillis;

    private long lastTimestamp;
    private long lastId;
    private long firstId;
    private long invokedNanos;
    private boolean wasRetried;
    private @Nullable Version version;
    private @Nullable Timer retryTimer;
    private @Nullable SimulatedCall current;
    private @Nullable Timer timeoutTimer;
    private boolean done;

    /**
     * Creates a client and connects it to the simulated network.
     *
     * @param timeout how long to wait for a reply, which must exceed the coordinator's timeout
     * @param coordinators supplies the nodes currently available for retries
     * @param allowsRetries whether retries are enabled
     */
    SimulatedClient(
            World world,
            NodeId id,
            String name,
            History history,
            ClientScript script,
            Duration timeout,
            Supplier<List<NodeId>> coordinators,
            boolean allowsRetries) {
        this.world = world;
        this.name = name;
        this.history = history;
        this.script = script;
        this.timeout = timeout;
        this.coordinators = coordinators;
        this.random = world.newRandom();
        this.isRetrying = random.nextBoolean() && allowsRetries;
        long maxSkew = ClusterScenario.MAX_CLOCK_DRIFT.toMillis() / 2;
        this.skewMillis = random.nextBoolean() ? random.nextLong(20) : random.nextLong(-maxSkew, maxSkew);
        this.environment = world.addClient(id, name, this::receive);
    }

    void start() {
        long pauseNanos = script.pauseNanos();
        environment.timers().after(Duration.ofNanos(pauseNanos), this::call);
    }

    boolean isDone() {
        return done;
    }

    private void call() {
        SimulatedCall call = script.next();
        if (call == null) {
            done = true;
            return;
        }
        current = call;
        firstId = lastId + 1;
        invokedNanos = world.nowNanos();
        wasRetried = false;
        version = stamp(call.coordinator());
        timeoutTimer = environment.timers().after(timeout, this::onTimeout);
        send(call, call.coordinator());
    }

    private Version stamp(NodeId node) {
        long millis = environment.clock().wallMillis() + skewMillis;
        lastTimestamp = Math.max(lastTimestamp + 1, millis << 16 | 1 << 15 | random.nextInt(1 << 15));
        return new Version(lastTimestamp, node);
    }

    private void send(SimulatedCall call, NodeId coordinator) {
        lastId++;
        long deadlineNanos =
                environment.clock().monotonicNanos() + timeout.toNanos() - (world.nowNanos() - invokedNanos);
        IdempotencyKey origin = new IdempotencyKey(Objects.requireNonNull(version), invokedNanos, wasRetried);
        environment.network().send(coordinator, call.request(lastId, world.ringEpoch(), deadlineNanos, origin));
        if (isRetrying && lastId - firstId + 1 < MAX_ATTEMPTS) {
            Duration wait = Duration.ofMillis(random.nextLong(MIN_WAIT_MILLIS, MAX_WAIT_MILLIS));
            retryTimer = environment.timers().after(wait, () -> retry(call));
        }
    }

    private void retry(SimulatedCall call) {
        if (retryTimer != null) {
            retryTimer.cancel();
        }
        wasRetried = true;
        world.count("requests retried");
        List<NodeId> others = coordinators.get().stream()
                .filter(node -> isSameRegion(node, call.coordinator()))
                .toList();
        send(call, others.isEmpty() ? call.coordinator() : others.get(random.nextInt(others.size())));
    }

    /** Returns whether two nodes share a region. Retries stay in the region, because the LOCAL levels depend on it. */
    private boolean isSameRegion(NodeId one, NodeId other) {
        Ring ring = world.newestRing();
        Member first = ring == null ? null : ring.member(one);
        Member second = ring == null ? null : ring.member(other);
        return first != null && second != null && first.region().equals(second.region());
    }

    private void onTimeout() {
        if (current != null) {
            Failed unknown = new Failed("no reply", Effect.UNKNOWN);
            complete(current, Collections.nCopies(current.targets().size(), unknown));
        }
    }

    private void receive(NodeId from, Message message) {
        if (current == null || message.id() < firstId || message.id() > lastId) {
            return;
        }
        List<ClientReply.Result> results = results(message, current);
        if (results.size() != current.targets().size()) {
            world.violation(new Violation(
                    "a reply matches its request", world.formatter().of(message)));
            return;
        }
        boolean hasFailed = results.stream().anyMatch(ClientReply.Failed.class::isInstance);
        if (hasFailed && isRetrying && message.id() != lastId) {
            return;
        }
        if (hasFailed && isRetrying && lastId - firstId + 1 < MAX_ATTEMPTS) {
            retry(current);
            return;
        }
        boolean isClear = current.isClear();
        complete(
                current,
                results.stream()
                        .map(this::result)
                        .map(result -> isClear && result instanceof Written ? new Written(null, 0) : result)
                        .toList());
    }

    private static List<ClientReply.Result> results(Message message, SimulatedCall call) {
        if (call.isClear()) {
            return message instanceof ClientReply.One one
                    ? Collections.nCopies(call.targets().size(), one.result())
                    : List.of();
        }
        if (call.batched()) {
            return message instanceof ClientReply.Many many ? many.results() : List.of();
        }
        return message instanceof ClientReply.One one ? List.of(one.result()) : List.of();
    }

    private Result result(ClientReply.Result result) {
        return switch (result) {
            case ClientReply.Value value -> read(value);
            case ClientReply.Written written -> new Written(written.version(), written.hintedAcks());
            case ClientReply.Changed ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Keys ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.ChangedKeys ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Elements ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Invalidations ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Failed failed ->
                new Failed(
                        failed.failure().name(),
                        wasRetried ? Effect.UNKNOWN : failed.failure().effect());
        };
    }

    /** Converts a read reply to a result for the history. */
    static Read read(ClientReply.Value value) {
        Cell.Live cell = value.cell();
        return new Read(cell == null ? null : new String(cell.value(), StandardCharsets.UTF_8), value.seen());
    }

    private void complete(SimulatedCall call, List<Result> results) {
        current = null;
        if (timeoutTimer != null) {
            timeoutTimer.cancel();
        }
        if (retryTimer != null) {
            retryTimer.cancel();
        }
        for (int i = 0; i < results.size(); i++) {
            SimulatedCall.Target target = call.targets().get(i);
            Operation operation = new Operation(
                    name,
                    call.coordinator(),
                    target.key(),
                    call.level(),
                    call.sloppy(),
                    target.action(),
                    invokedNanos,
                    world.nowNanos(),
                    results.get(i));
            history.add(operation);
            count(operation);
        }
        script.onComplete(call, results);
        start();
    }

    private void count(Operation operation) {
        boolean isRead = operation.action() instanceof Get;
        if (operation.version() == null && operation.isAcknowledgedWrite()) {
            world.count("keys cleared");
        }
        switch (operation.result()) {
            case Read ignored when isRead -> world.count("reads done");
            case Written ignored
            when !isRead -> {
                world.count("writes done");
                if (operation.hintedAcks() > 0) {
                    world.count("writes done by fallback nodes");
                }
            }
            case Failed failed -> world.count((isRead ? "reads failed: " : "writes failed: ") + failed.reason());
            case Read ignored -> mismatch(operation);
            case Written ignored -> mismatch(operation);
        }
    }

    private void mismatch(Operation operation) {
        world.violation(
                new Violation("a reply matches its request", world.formatter().of(operation)));
    }
}
