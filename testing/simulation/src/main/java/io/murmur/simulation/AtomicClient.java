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
    private int attempts;
    private int operationNumber;
    private @Nullable Timer timeoutTimer;

    /** The current version of the operation. Only its replies count. */
    private @Nullable IdempotencyKey latest;

    /** The number of attempts with that version that had no effect. */
    private int rejections;

    /**
     * An operation to run.
     *
     * @param coordinator the node that receives the first attempt
     */
    record Call(NodeId coordinator, Key key, RegisterAction action) {}

    AtomicClient(
            Workload.Context context,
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
        IdempotencyKey origin = new IdempotencyKey(version, 0, false, world.clientId(name));
        firstAttempt(new Attempt(call, number, invokedNanos, origin, timeout), call.coordinator());
    }

    private void firstAttempt(Attempt attempt, NodeId coordinator) {
        latest = attempt.origin();
        rejections = 0;
        attempt(attempt, coordinator, 1);
    }

    /** Follows the rules of {@link io.murmur.protocol.WriteAttempts} for a superseded attempt. */
    private void receive(Attempt attempt, NodeId coordinator, int count, Result result) {
        if (!attempt.origin().equals(latest) || timeoutTimer == null) {
            return;
        }
        Version superseding = switch (result) {
            case RegisterOperation.NotDone notDone -> ++rejections == attempts ? notDone.superseding() : null;
            case Unknown unknown -> count == attempts ? unknown.superseding() : null;
            case RegisterOperation.Done ignored -> null;
        };
        if (superseding == null) {
            onReply(attempt, count, result);
            return;
        }
        world.count("operations restamped by their clients");
        IdempotencyKey origin = attempt.origin().restamped(timestampAbove(superseding.timestamp(), skewMillis));
        firstAttempt(
                new Attempt(attempt.call(), attempt.number(), attempt.invokedNanos(), origin, attempt.timeout()),
                coordinator);
    }

    private record Attempt(Call call, int number, long invokedNanos, IdempotencyKey origin, Duration timeout) {}

    private void attempt(Attempt attempt, NodeId coordinator, int count) {
        attempts = count;
        Call call = attempt.call();
        IdempotencyKey origin =
                !isRetrying ? null : count > 1 ? attempt.origin().asRetry() : attempt.origin();
        afterLatency(() -> world.runInProcess(
                coordinator,
                process -> process.change(
                        call.key(),
                        call.action(),
                        attempt.timeout(),
                        origin,
                        result -> afterLatency(() -> receive(attempt, coordinator, count, result)))));
        if (isRetrying && count < MAX_ATTEMPTS) {
            world.after(retryDelay(), () -> retry(attempt, count + 1));
        }
    }

    private void onReply(Attempt attempt, int count, Result result) {
        // Ignore the first attempt's reply after a retry: it may have changed nothing while a retry still applies.
        boolean isOutdated = count == 1 && attempts > 1 && attempt.number() == operationNumber;
        if ((result instanceof RegisterOperation.Done && !isOutdated) || !isRetrying) {
            complete(attempt.call(), attempt.number(), attempt.invokedNanos(), result);
        } else if (count == 1 && result instanceof RegisterOperation.NotDone && operationNumber == attempt.number()) {
            // The rejection is not final, because a retry may already be in flight.
            world.count("operations rejected on the first attempt");
        }
    }

    private void retry(Attempt attempt, int count) {
        if (attempt.origin().equals(latest) && timeoutTimer != null) {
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
            case Read ignored -> "reads at SERIAL";
            case RegisterAction.Write write when !write.atomic() -> "plain writes";
            case RegisterAction.Delete delete when !delete.atomic() -> "plain writes";
            case RegisterAction.Clear ignored -> "clears";
            default -> "atomic operations";
        };
    }
}
