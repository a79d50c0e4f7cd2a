package io.murmur.simulation;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Origin;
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
 * Client that has nodes do atomic operations, one at a time, and writes down what it knows. It stands beside the node it asks: what it asks for and
 * what it is told takes its time but is not lost, unless the node ends meanwhile. Every other client asks another node for the same when it hears
 * nothing for a moment, or that the outcome is unknown. When it has no patience any more, it is unknown.
 */
final class AtomicClient {

    private static final long MAX_WAY_NANOS = 2_000_000;
    private static final Duration ASK_AGAIN = Duration.ofMillis(50);
    private static final int MAX_ATTEMPTS = 5;

    private final World world;
    private final String name;
    private final Script script;
    private final RandomGenerator random;
    private final Supplier<List<NodeId>> coordinators;
    private final boolean isStubborn;
    private final long skewMillis;
    private long lastTimestamp;
    private int attempts;
    private int asked;
    private @Nullable Timer givingUp;
    private boolean done;

    /**
     * What it is about to ask.
     *
     * @param coordinator whom
     */
    record Call(NodeId coordinator, Key key, RegisterAction action) {}

    /** What it does, one call after the other. */
    interface Script {

        /** The next call, or null when there is none; another one when the former could not even be asked, since the node is down. */
        @Nullable
        Call next();

        /** How long to wait before it. */
        long pauseNanos();

        void ended(Call call, RegisterOperation operation);
    }

    /**
     * @param coordinators who may be asked when one does not answer, at any time
     * @param isSentAgain whether anybody may be
     */
    AtomicClient(
            World world,
            String name,
            Script script,
            Supplier<List<NodeId>> coordinators,
            boolean isSentAgain,
            RandomGenerator random) {
        this.world = world;
        this.name = name;
        this.script = script;
        this.coordinators = coordinators;
        this.random = random;
        this.isStubborn = random.nextBoolean() && isSentAgain;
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
            ask(call);
        } else {
            world.after(ASK_AGAIN, this::call);
        }
    }

    private void ask(Call call) {
        int number = ++asked;
        long invokedNanos = world.nowNanos();
        Duration timeout = Duration.ofMillis(random.nextLong(
                200, ClusterScenario.CLIENT_PATIENCE.minusMillis(100).toMillis()));
        world.note(
                name,
                call.action() + " of " + Names.text(call.key()) + " by "
                        + world.names().of(call.coordinator()));
        givingUp = world.after(
                ClusterScenario.CLIENT_PATIENCE, () -> end(call, number, invokedNanos, new Unknown("no answer")));
        long millis = SimulatedClock.GENESIS_MILLIS + invokedNanos / 1_000_000 + skewMillis;
        lastTimestamp = Math.max(lastTimestamp + 1, millis << 16 | 1 << 15 | random.nextInt(1 << 15));
        // In the client's own name, as of real clients: others may choose the same timestamp.
        Version version = new Version(lastTimestamp, new NodeId(1, name.hashCode()));
        attempt(new Attempt(call, number, invokedNanos, version, timeout), call.coordinator(), 1);
    }

    private record Attempt(Call call, int number, long invokedNanos, Version version, Duration timeout) {}

    private void attempt(Attempt attempt, NodeId coordinator, int count) {
        attempts = count;
        Call call = attempt.call();
        Origin origin = isStubborn ? new Origin(attempt.version(), 0, count > 1) : null;
        onTheWay(() -> world.look(
                coordinator,
                process -> process.change(
                        call.key(),
                        call.action(),
                        attempt.timeout(),
                        origin,
                        result -> onTheWay(() -> answered(attempt, count, result)))));
        if (isStubborn && count < MAX_ATTEMPTS) {
            world.after(Duration.ofMillis(random.nextLong(50, 400)), () -> askOther(attempt, count + 1));
        }
    }

    private void answered(Attempt attempt, int count, Result result) {
        // Who was asked first, and found nothing to change, does not keep others from finding something later.
        boolean isOutdated = count == 1 && attempts > 1 && attempt.number() == asked;
        if ((result instanceof RegisterOperation.Done && !isOutdated) || !isStubborn) {
            end(attempt.call(), attempt.number(), attempt.invokedNanos(), result);
        } else if (count == 1 && result instanceof RegisterOperation.NotDone && asked == attempt.number()) {
            // It may have been asked of another by now.
            world.count("operations refused at first");
        }
    }

    private void askOther(Attempt attempt, int count) {
        if (attempt.number() == asked && givingUp != null) {
            world.count("operations asked for again");
            List<NodeId> others = coordinators.get();
            attempt(attempt, others.get(random.nextInt(others.size())), count);
        }
    }

    private void onTheWay(Runnable arrival) {
        world.after(Duration.ofNanos(random.nextLong(MAX_WAY_NANOS)), arrival);
    }

    private void end(Call call, int number, long invokedNanos, Result result) {
        if (number != asked || givingUp == null) {
            return;
        }
        givingUp.cancel();
        givingUp = null;
        RegisterOperation operation = new RegisterOperation(
                name + " at " + world.names().of(call.coordinator()),
                call.action(),
                invokedNanos,
                world.nowNanos(),
                result);
        world.note(name, operation.toString());
        world.count(counted(call.action())
                + switch (result) {
                    case RegisterOperation.Done ignored -> " done";
                    case RegisterOperation.NotDone not -> " not done: " + not.why();
                    case Unknown unknown -> " unknown: " + unknown.why();
                });
        script.ended(call, operation);
        start();
    }

    private static String counted(RegisterAction action) {
        return switch (action) {
            case Read ignored -> "reads at SERIAL";
            case RegisterAction.Write write when !write.atomic() -> "plain writes";
            case RegisterAction.Delete delete when !delete.atomic() -> "plain writes";
            case RegisterAction.Clear ignored -> "clears";
            default -> "atomic operations";
        };
    }
}
