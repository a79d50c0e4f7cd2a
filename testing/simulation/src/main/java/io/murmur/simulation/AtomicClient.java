package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A scripted client that runs atomic operations. Without the Java client, it calls nodes directly, so requests and
 * replies are delayed, but lost only if the node dies. It skips an operation whose coordinator is down.
 */
final class AtomicClient extends ScriptedClient<AtomicClient.Call, RegisterOperation> {

    private static final long MAX_LATENCY_NANOS = 2_000_000;
    private static final Duration NODE_DOWN_BACKOFF = Duration.ofMillis(50);

    private final Workload.Context context;
    private final BiConsumer<Key, RegisterOperation> history;
    private final boolean usesTransactions;
    private final RegisterRequests requests;

    /**
     * An operation to run.
     *
     * @param coordinator the node that receives the first attempt
     */
    record Call(NodeId coordinator, Key key, RegisterAction action) {}

    AtomicClient(
            Workload.Context context,
            boolean isRegional,
            String name,
            BiConsumer<Key, RegisterOperation> history,
            ClientScript<Call, RegisterOperation> script) {
        super(
                context.world(),
                new NodeId(-1, name.hashCode()),
                name,
                script,
                context.settings().javaClient());
        this.context = context;
        this.history = history;
        this.usesTransactions =
                (context.settings().isContended() || context.settings().exercisesLeases()) && !isRegional;
        this.requests = isRegional
                ? new RegisterRequests(Consistency.LOCAL_QUORUM, Consistency.LOCAL_SERIAL)
                : new RegisterRequests(Consistency.QUORUM, Consistency.SERIAL);
    }

    @Override
    void invoke(Call call) {
        if (!world.isUp(call.coordinator())) {
            world.after(NODE_DOWN_BACKOFF, this::next);
            return;
        }
        long invokedNanos = world.nowNanos();
        world.log(
                name,
                call.action() + " of " + TranscriptFormatter.text(call.key()) + " by "
                        + world.formatter().of(call.coordinator()));
        // Only Redis clients can append.
        if (isJavaClient && !(call.action() instanceof RegisterAction.Append)) {
            library.call(
                    call.coordinator(),
                    requests.of(call.key(), call.action()),
                    outcome -> complete(call, invokedNanos, RegisterRequests.resultOf(call.action(), outcome)));
        } else {
            callDirectly(call, invokedNanos);
        }
    }

    private void callDirectly(Call call, long invokedNanos) {
        Duration timeout = Duration.ofMillis(random.nextLong(
                200, ClusterScenario.CLIENT_TIMEOUT.minusMillis(100).toMillis()));
        Timer timer = world.after(
                ClusterScenario.CLIENT_TIMEOUT, () -> complete(call, invokedNanos, new Unknown("no reply")));
        Consumer<Result> callback = result -> afterLatency(() -> {
            if (world.nowNanos() - invokedNanos < ClusterScenario.CLIENT_TIMEOUT.toNanos()) {
                timer.cancel();
                complete(call, invokedNanos, result);
            }
        });
        afterLatency(() -> world.runInProcess(call.coordinator(), process -> {
            if (mayRunInTransaction(call.action()) && random.nextInt(6) == 0) {
                process.changeInTransaction(call.key(), call.action(), timeout, callback);
            } else {
                process.change(call.key(), call.action(), timeout, null, callback);
            }
        }));
    }

    private boolean mayRunInTransaction(RegisterAction action) {
        boolean isRepeatedRead = context.settings().exercisesLeases() && action.equals(new Read(false));
        return usesTransactions && !isRepeatedRead && !(action instanceof RegisterAction.Clear);
    }

    private void afterLatency(Runnable arrival) {
        world.after(Duration.ofNanos(random.nextLong(MAX_LATENCY_NANOS)), arrival);
    }

    private void complete(Call call, long invokedNanos, Result result) {
        RegisterOperation operation = new RegisterOperation(
                name + " at " + world.formatter().of(call.coordinator()),
                call.action(),
                invokedNanos,
                world.nowNanos(),
                result,
                call.action() instanceof RegisterAction.Clear && context.mayRepeatClears());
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
