package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;
import static io.murmur.simulation.ClusterScenario.CLIENT_TIMEOUT;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.WriteAttempts;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Read;
import io.murmur.simulation.Operation.Result;
import io.murmur.simulation.Operation.Written;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A scripted client that sends plain reads and writes over the simulated network. It also retries after a failure. */
final class SimulatedClient extends ScriptedClient<SimulatedCall, List<Result>> {

    private final ClientEnvironment environment;
    private final History history;
    /** The offset of the client's clock from the simulated time. */
    private final long skewMillis;

    /** The attempts of the current call, by request id. */
    private final Map<Long, WriteAttempts.Attempt> attempts = new HashMap<>();

    private long lastId;
    private int retriesLeft;
    private long invokedNanos;
    private boolean wasRetried;
    private @Nullable WriteAttempts writeAttempts;
    private @Nullable Timer retryTimer;
    private @Nullable SimulatedCall current;
    private @Nullable Timer timeoutTimer;

    SimulatedClient(
            World world,
            NodeId id,
            String name,
            History history,
            ClientScript<SimulatedCall, List<Result>> script,
            Supplier<List<NodeId>> coordinators,
            boolean allowsRetries) {
        super(world, name, script, coordinators, allowsRetries);
        this.history = history;
        long maxSkew = ClusterScenario.MAX_CLOCK_DRIFT.toMillis() / 2;
        this.skewMillis = random.nextBoolean() ? random.nextLong(20) : random.nextLong(-maxSkew, maxSkew);
        this.environment = world.addClient(id, name, this::receive);
    }

    @Override
    void invoke(SimulatedCall call) {
        current = call;
        attempts.clear();
        retriesLeft = isRetrying ? MAX_ATTEMPTS - 1 : 0;
        invokedNanos = world.nowNanos();
        wasRetried = false;
        IdempotencyKey origin =
                new IdempotencyKey(stamp(skewMillis, call.coordinator()), invokedNanos, false, world.clientId(name));
        writeAttempts = new WriteAttempts(origin, false, timestamp -> timestampAbove(timestamp, skewMillis));
        timeoutTimer = environment.timers().after(CLIENT_TIMEOUT, this::onTimeout);
        send(call, call.coordinator());
    }

    private void send(SimulatedCall call, NodeId coordinator) {
        if (retryTimer != null) {
            retryTimer.cancel();
        }
        lastId++;
        long deadlineNanos =
                environment.clock().monotonicNanos() + CLIENT_TIMEOUT.toNanos() - (world.nowNanos() - invokedNanos);
        WriteAttempts.Attempt attempt = Objects.requireNonNull(writeAttempts)
                .next(origin -> call.request(lastId, world.ringEpoch(), deadlineNanos, origin));
        attempts.put(lastId, attempt);
        environment.network().send(coordinator, attempt.request());
        if (retriesLeft > 0) {
            retryTimer = environment.timers().after(retryDelay(), () -> retry(call));
        }
    }

    private void retry(SimulatedCall call) {
        retriesLeft--;
        wasRetried = true;
        world.count("requests retried");
        List<NodeId> others = coordinators.get().stream()
                .filter(node -> isSameRegion(node, call.coordinator()))
                .toList();
        send(call, others.isEmpty() ? call.coordinator() : pick(random, others));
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
        WriteAttempts.Attempt attempt = attempts.remove(message.id());
        if (current == null || writeAttempts == null || attempt == null) {
            return;
        }
        ClientReply reply = (ClientReply) message;
        if (attempt.request().origin() != null) {
            reply = message.id() == lastId
                    ? writeAttempts.onReply(attempt, reply)
                    : writeAttempts.onLateReply(attempt, reply);
        }
        if (reply == null) {
            return;
        }
        if (writeAttempts.canRestamp()) {
            wasRetried = true;
            world.count("writes restamped by their clients");
            send(current, from);
            return;
        }
        List<ClientReply.Result> results = results(reply, current);
        if (results.size() != current.targets().size()) {
            world.violation(new Violation(
                    "a reply matches its request", world.formatter().of(message)));
            return;
        }
        boolean hasFailed = results.stream().anyMatch(ClientReply.Failed.class::isInstance);
        if (hasFailed && message.id() != lastId) {
            return;
        }
        if (hasFailed && retriesLeft > 0) {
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
            case ClientReply.Failed failed ->
                new Failed(
                        failed.failure().name(),
                        wasRetried ? Effect.UNKNOWN : failed.failure().effect());
            default -> throw new IllegalStateException("not a reply to a plain request: " + result);
        };
    }

    /** Converts a read reply to a result for the history. */
    static Read read(ClientReply.Value value) {
        Cell.Live cell = value.cell();
        return new Read(cell == null ? null : new String(cell.bytes(), StandardCharsets.UTF_8), value.seen());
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
        finish(call, results);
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
