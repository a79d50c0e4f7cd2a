package io.murmur.simulation;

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
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that runs atomic operations one at a time and records their outcomes.
 *
 * <p>It calls nodes directly, so requests and replies are delayed, but lost only if the node dies. If retries are
 * enabled, about half of the clients resend an operation to a random node when it has not succeeded after a short
 * delay. An operation that times out has an unknown outcome.
 */
final class AtomicClient {

    private static final long MAX_LATENCY_NANOS = 2_000_000;
    private static final Duration NODE_DOWN_BACKOFF = Duration.ofMillis(50);
    private static final int MAX_ATTEMPTS = 5;

    private final World world;
    private final String name;
    private final Script script;
    private final RandomGenerator random;
    private final Supplier<List<NodeId>> coordinators;
    private final boolean isRetrying;
    private final long skewMillis;
    private long lastTimestamp;
    private int attempts;
    private int operationNumber;
    private @Nullable Timer timeoutTimer;
    private boolean done;

    /**
     * An operation to run.
     *
     * @param coordinator the node that receives the first attempt
     */
    record Call(NodeId coordinator, Key key, RegisterAction action) {}

    /** Generates the client's sequence of operations. */
    interface Script {

        /** Returns the next operation, or null at the end. Called again if the operation's coordinator is down. */
        @Nullable
        Call next();

        /** Returns the delay before the next operation. */
        long pauseNanos();

        void onComplete(Call call, RegisterOperation operation);
    }

    /**
     * Creates a client that runs the operations of {@code script}.
     *
     * @param coordinators supplies the nodes currently available for retries
     * @param allowsRetries whether retries are enabled
     */
    AtomicClient(
            World world,
            String name,
            Script script,
            Supplier<List<NodeId>> coordinators,
            boolean allowsRetries,
            RandomGenerator random) {
        this.world = world;
        this.name = name;
        this.script = script;
        this.coordinators = coordinators;
        this.random = random;
        this.isRetrying = random.nextBoolean() && allowsRetries;
        this.skewMillis = random.nextLong(-100, 100);
    }

    void start() {
        world.after(Duration.ofNanos(script.pauseNanos()), this::call);
    }

    boolean isDone() {
        return done;
    }

    private void call() {
        Call call = script.next();
        if (call == null) {
            done = true;
        } else if (world.isUp(call.coordinator())) {
            invoke(call);
        } else {
            world.after(NODE_DOWN_BACKOFF, this::call);
        }
    }

    private void invoke(Call call) {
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
        long millis = SimulatedClock.GENESIS_MILLIS + invokedNanos / 1_000_000 + skewMillis;
        lastTimestamp = Math.max(lastTimestamp + 1, millis << 16 | 1 << 15 | random.nextInt(1 << 15));
        // As with real clients, the version includes the client's ID, because timestamps may collide.
        Version version = new Version(lastTimestamp, new NodeId(1, name.hashCode()));
        attempt(new Attempt(call, number, invokedNanos, version, timeout), call.coordinator(), 1);
    }

    private record Attempt(Call call, int number, long invokedNanos, Version version, Duration timeout) {}

    private void attempt(Attempt attempt, NodeId coordinator, int count) {
        attempts = count;
        Call call = attempt.call();
        IdempotencyKey origin = isRetrying ? new IdempotencyKey(attempt.version(), 0, count > 1) : null;
        afterLatency(() -> world.runInProcess(
                coordinator,
                process -> process.change(
                        call.key(),
                        call.action(),
                        attempt.timeout(),
                        origin,
                        result -> afterLatency(() -> onReply(attempt, count, result)))));
        if (isRetrying && count < MAX_ATTEMPTS) {
            world.after(Duration.ofMillis(random.nextLong(50, 400)), () -> retry(attempt, count + 1));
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
        if (attempt.number() == operationNumber && timeoutTimer != null) {
            world.count("operations retried");
            List<NodeId> others = coordinators.get();
            attempt(attempt, others.get(random.nextInt(others.size())), count);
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
        script.onComplete(call, operation);
        start();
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
