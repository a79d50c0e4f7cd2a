package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A scripted client that runs atomic operations. It calls nodes directly, so requests and replies are delayed, but lost
 * only if the node dies. It skips an operation whose coordinator is down.
 */
final class AtomicClient extends ScriptedClient<AtomicClient.Call, RegisterOperation> {

    private static final long MAX_LATENCY_NANOS = 2_000_000;
    private static final Duration NODE_DOWN_BACKOFF = Duration.ofMillis(50);

    private final BiConsumer<Key, RegisterOperation> history;
    private final long skewMillis;
    private final boolean usesTransactions;
    private int attempts;
    private int operationNumber;
    private @Nullable Timer timeoutTimer;

    /**
     * An operation to run.
     *
     * @param coordinator the node that receives the first attempt
     */
    record Call(NodeId coordinator, Key key, RegisterAction action) {}

    AtomicClient(
            Workload.Context context,
            boolean usesTransactions,
            String name,
            BiConsumer<Key, RegisterOperation> history,
            ClientScript<Call, RegisterOperation> script) {
        super(
                context.world(),
                name,
                script,
                context.coordinators(),
                context.settings().allowsRetries());
        this.history = history;
        this.usesTransactions = usesTransactions;
        this.skewMillis = random.nextLong(-100, 100);
    }

    @Override
    void invoke(Call call) {
        if (!world.isUp(call.coordinator())) {
            world.after(NODE_DOWN_BACKOFF, this::next);
            return;
        }
        int number = ++operationNumber;
        long invokedNanos = world.nowNanos();
        Duration timeout = Duration.ofMillis(random.nextLong(
                200, ClusterScenario.CLIENT_TIMEOUT.minusMillis(100).toMillis()));
        world.log(
                name,
                call.action() + " of " + TranscriptFormatter.text(call.key()) + " by "
                        + world.formatter().of(call.coordinator()));
        timeoutTimer = world.after(
                ClusterScenario.CLIENT_TIMEOUT, () -> complete(call, number, invokedNanos, new Unknown("no reply")));
        // As with real clients, the version includes the client's ID, because timestamps may collide.
        Version version = stamp(skewMillis, new NodeId(1, name.hashCode()));
        attempt(new Attempt(call, number, invokedNanos, version, world.clientId(name), timeout), call.coordinator(), 1);
    }

    private record Attempt(
            Call call, int number, long invokedNanos, Version version, long clientId, Duration timeout) {}

    private void attempt(Attempt attempt, NodeId coordinator, int count) {
        attempts = count;
        Call call = attempt.call();

        IdempotencyKey origin =
                isRetrying ? new IdempotencyKey(attempt.version(), 0, count > 1, attempt.clientId()) : null;
        Consumer<Result> callback = result -> afterLatency(() -> onReply(attempt, count, result));
        afterLatency(() -> world.runInProcess(coordinator, process -> {
            if (usesTransactions && !isRetrying && random.nextInt(6) == 0) {
                process.changeInTransaction(call.key(), call.action(), attempt.timeout(), callback);
            } else {
                process.change(call.key(), call.action(), attempt.timeout(), origin, callback);
            }
        }));

        if (isRetrying && count < MAX_ATTEMPTS) {
            world.after(retryDelay(), () -> retry(attempt, count + 1));
        }
    }

    private void onReply(Attempt attempt, int count, Result result) {
        // Ignore a reply after a retry: its attempt may have changed nothing while the retry still applies.
        boolean isOutdated = count < attempts && attempt.number() == operationNumber;
        if ((result instanceof RegisterOperation.Done && !isOutdated) || !isRetrying) {
            complete(attempt.call(), attempt.number(), attempt.invokedNanos(), result);
        } else if (count == 1 && result instanceof RegisterOperation.NotDone && operationNumber == attempt.number()) {
            // The rejection is not final, because a retry may already be in flight.
            world.count("operations rejected on the first attempt");
        }
    }

    private void retry(Attempt attempt, int count) {
        if (attempt.number() == operationNumber && timeoutTimer != null) {
            world.count("operations retried");
            attempt(attempt, pick(random, coordinators.get()), count);
        }
    }

    private void afterLatency(Runnable arrival) {
        world.after(Duration.ofNanos(random.nextLong(MAX_LATENCY_NANOS)), arrival);
    }

    private void complete(Call call, int number, long invokedNanos, Result result) {
        if (number != operationNumber || timeoutTimer == null) {
            return;
        }
        timeoutTimer.cancel();
        timeoutTimer = null;
        RegisterOperation operation = new RegisterOperation(
                name + " at " + world.formatter().of(call.coordinator()),
                call.action(),
                invokedNanos,
                world.nowNanos(),
                result);
        world.log(name, operation.toString());
        world.count(counterName(call.action())
                + switch (result) {
                    case RegisterOperation.Done ignored -> " done";
                    case RegisterOperation.NotDone notDone -> " not done: " + notDone.reason();
                    case Unknown unknown -> " unknown: " + unknown.reason();
                });
        history.accept(call.key(), operation);
        finish(call, operation);
    }

    private static String counterName(RegisterAction action) {
        return switch (action) {
            case Read read -> read.atomic() ? "reads at SERIAL" : "reads at QUORUM";
            case RegisterAction.Write write when !write.atomic() -> "plain writes";
            case RegisterAction.Delete delete when !delete.atomic() -> "plain writes";
            case RegisterAction.Clear ignored -> "clears";
            default -> "atomic operations";
        };
    }
}
