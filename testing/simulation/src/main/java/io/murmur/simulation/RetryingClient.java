package io.murmur.simulation;

import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.PermitResult;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The network and timers of a simulated client process. It retries slow requests, and can be paused. */
final class RetryingClient {
    private static final Duration RETRY_DELAY = Duration.ofMillis(400);

    /** Creates the request for each attempt. */
    interface RequestFactory {
        ClientRequest create(long id, long deadlineNanos, IdempotencyKey origin);
    }

    /** Receives the result of the last attempt, or null if that got no reply. */
    interface Callback {
        void onDone(ClientReply.@Nullable Result result, boolean wasRetried);
    }

    private final World world;
    private final ClientEnvironment environment;
    private final Supplier<NodeId> coordinators;
    private final Map<Long, Consumer<ClientReply.Result>> pending = new HashMap<>();
    private final HybridClock versions;
    private long lastId;
    private long pausedUntilNanos;

    RetryingClient(World world, int number, Supplier<NodeId> coordinators) {
        this.world = world;
        this.coordinators = coordinators;
        this.environment = world.addClient(
                new NodeId(-2, number), "client-" + number, (from, message) -> whenRunning(() -> receive(message)));
        this.versions = new HybridClock(environment.id(), environment.clock(), Duration.ZERO);
    }

    /** Delays all timers and replies, like a long garbage collection. */
    void pause(Duration duration) {
        pausedUntilNanos = world.nowNanos() + duration.toNanos();
    }

    private void whenRunning(Runnable task) {
        if (world.nowNanos() < pausedUntilNanos) {
            world.after(Duration.ofNanos(pausedUntilNanos - world.nowNanos()), () -> whenRunning(task));
        } else {
            task.run();
        }
    }

    /** Schedules a task, and returns an action that cancels it. */
    Runnable schedule(long delayNanos, Runnable task) {
        boolean[] isCancelled = {false};
        environment
                .timers()
                .after(
                        Duration.ofNanos(delayNanos),
                        () -> whenRunning(() -> {
                            if (!isCancelled[0]) {
                                task.run();
                            }
                        }));
        return () -> isCancelled[0] = true;
    }

    void send(Key key, PermitOperation operation, Consumer<Reply> callback) {
        call(
                (id, deadline, origin) ->
                        new ClientRequest.AtomicUpdate(id, world.ringEpoch(), deadline, key, operation, false, origin),
                (result, wasRetried) -> callback.accept(
                        result instanceof ClientReply.Changed changed
                                ? new Reply.Decided(PermitResult.of(changed), wasRetried)
                                : failed(
                                        result instanceof ClientReply.Failed failed
                                                ? failed.failure().name()
                                                : "no reply")));
    }

    /** Sends a request, and retries it once if the reply is slow. */
    void call(RequestFactory requests, Callback callback) {
        attempt(requests, new IdempotencyKey(versions.stamp(), world.nowNanos(), false), callback);
    }

    private void attempt(RequestFactory requests, IdempotencyKey origin, Callback callback) {
        long id = ++lastId;
        long deadlineNanos = origin.sinceNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
        Runnable cancelTimeout =
                schedule(origin.isRetry() ? deadlineNanos - world.nowNanos() : RETRY_DELAY.toNanos(), () -> {
                    pending.remove(id);
                    if (deadlineNanos <= world.nowNanos()) {
                        callback.onDone(null, origin.isRetry());
                    } else {
                        attempt(requests, new IdempotencyKey(origin.version(), origin.sinceNanos(), true), callback);
                    }
                });
        pending.put(id, result -> {
            cancelTimeout.run();
            callback.onDone(result, origin.isRetry());
        });
        environment.network().send(coordinators.get(), requests.create(id, deadlineNanos, origin));
    }

    private Reply failed(String reason) {
        world.count("requests failed: " + reason);
        return new Reply.Failed(new IllegalStateException(reason), false, true);
    }

    private void receive(Message message) {
        Consumer<ClientReply.Result> callback = pending.remove(message.id());
        if (callback != null) {
            callback.accept(((ClientReply.One) message).result());
        }
    }
}
