package io.murmur.simulation;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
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
 * Client that does what its script says, one call at a time, and writes down what it knows: when each began and ended, and how. Every other client sends a
 * call again, by way of another node, when it hears nothing for a moment or of a failure: a write must take effect once all the same. When
 * no answer comes it gives up, and the outcome is unknown.
 */
final class SimulatedClient {

    private static final int MAX_ATTEMPTS = 5;
    private static final long MIN_WAIT_MILLIS = 50;
    private static final long MAX_WAIT_MILLIS = 400;

    private final String name;
    private final World world;
    private final ClientEnvironment environment;
    private final History history;
    private final Script script;
    private final Duration patience;
    private final Supplier<List<NodeId>> coordinators;
    private final RandomGenerator random;
    private final boolean isStubborn;
    /** How far its idea of the time is off. */
    private final long skewMillis;

    private long lastTimestamp;
    private long lastId;
    private long firstId;
    private long invokedNanos;
    private boolean isDoubtful;
    private @Nullable Version version;
    private @Nullable Timer sendingAgain;
    private @Nullable SimulatedCall current;
    private @Nullable Timer givingUp;
    private boolean done;

    /**
     * @param patience how long it waits for an answer: more than a coordinator's own timeouts
     * @param coordinators by way of whom calls may be sent again, at any time
     * @param isSentAgain whether they may be at all
     */
    SimulatedClient(
            World world,
            NodeId id,
            String name,
            History history,
            Script script,
            Duration patience,
            Supplier<List<NodeId>> coordinators,
            boolean isSentAgain) {
        this.world = world;
        this.name = name;
        this.history = history;
        this.script = script;
        this.patience = patience;
        this.coordinators = coordinators;
        this.random = world.stream();
        this.isStubborn = random.nextBoolean() && isSentAgain;
        long mostSkew = ClusterScenario.MAX_CLOCK_DRIFT.toMillis() / 2;
        this.skewMillis = random.nextBoolean() ? random.nextLong(20) : random.nextLong(-mostSkew, mostSkew);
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
        isDoubtful = false;
        version = stamp(call.coordinator());
        givingUp = environment.timers().after(patience, this::giveUp);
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
                environment.clock().monotonicNanos() + patience.toNanos() - (world.nowNanos() - invokedNanos);
        Origin origin = new Origin(Objects.requireNonNull(version), invokedNanos, isDoubtful);
        environment.network().send(coordinator, call.request(lastId, world.ringEpoch(), deadlineNanos, origin));
        if (isStubborn && lastId - firstId + 1 < MAX_ATTEMPTS) {
            Duration wait = Duration.ofMillis(random.nextLong(MIN_WAIT_MILLIS, MAX_WAIT_MILLIS));
            sendingAgain = environment.timers().after(wait, () -> sendAgain(call));
        }
    }

    private void sendAgain(SimulatedCall call) {
        if (sendingAgain != null) {
            sendingAgain.cancel();
        }
        isDoubtful = true;
        world.count("calls sent again");
        List<NodeId> others = coordinators.get().stream()
                .filter(node -> isInOneRegion(node, call.coordinator()))
                .toList();
        send(call, others.isEmpty() ? call.coordinator() : others.get(random.nextInt(others.size())));
    }

    /** Since levels may speak of the coordinator's own region. */
    private boolean isInOneRegion(NodeId one, NodeId other) {
        Ring ring = world.newestRing();
        Member first = ring == null ? null : ring.member(one);
        Member second = ring == null ? null : ring.member(other);
        return first != null && second != null && first.region().equals(second.region());
    }

    private void giveUp() {
        if (current != null) {
            Failed unknown = new Failed("no answer", Effect.UNKNOWN);
            complete(current, Collections.nCopies(current.targets().size(), unknown));
        }
    }

    private void receive(NodeId from, Message message) {
        if (current == null || message.id() < firstId || message.id() > lastId) {
            return;
        }
        List<ClientReply.Result> results = results(message, current);
        if (results.size() != current.targets().size()) {
            world.violation(
                    new Violation("a reply answers its request", world.names().of(message)));
            return;
        }
        boolean hasFailed = results.stream().anyMatch(ClientReply.Failed.class::isInstance);
        if (hasFailed && isStubborn && message.id() != lastId) {
            return;
        }
        if (hasFailed && isStubborn && lastId - firstId + 1 < MAX_ATTEMPTS) {
            sendAgain(current);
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
            case ClientReply.Written written -> new Written(written.version(), written.standIns());
            case ClientReply.Changed ignored -> throw new IllegalStateException("nobody asks");
            case ClientReply.Keys ignored -> throw new IllegalStateException("nobody asks");
            case ClientReply.ChangedKeys ignored -> throw new IllegalStateException("nobody asks");
            case ClientReply.Failed failed ->
                new Failed(
                        failed.failure().name(),
                        isDoubtful ? Effect.UNKNOWN : failed.failure().effect());
        };
    }

    /** Returns what the history has of a read's answer. */
    static Read read(ClientReply.Value value) {
        Cell.Live cell = value.cell();
        return new Read(cell == null ? null : new String(cell.value(), StandardCharsets.UTF_8), value.seen());
    }

    private void complete(SimulatedCall call, List<Result> results) {
        current = null;
        if (givingUp != null) {
            givingUp.cancel();
        }
        if (sendingAgain != null) {
            sendingAgain.cancel();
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
        script.ended(call, results);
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
                if (operation.standIns() > 0) {
                    world.count("writes done by stand-ins");
                }
            }
            case Failed failed -> world.count((isRead ? "reads failed: " : "writes failed: ") + failed.why());
            case Read ignored -> mismatch(operation);
            case Written ignored -> mismatch(operation);
        }
    }

    private void mismatch(Operation operation) {
        world.violation(
                new Violation("a reply answers its request", world.names().of(operation)));
    }
}
