package io.murmur.simulation;

import io.murmur.model.HybridClock;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.WriteAttempts;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A simulated client process that retries slow requests through other coordinators. */
final class RetryingClient extends ClientProcess {
    private static final Duration RETRY_DELAY = Duration.ofMillis(400);

    /** Creates the request for each attempt. */
    interface AttemptFactory {
        ClientRequest create(long id, long deadlineNanos, IdempotencyKey origin);
    }

    /** Receives the result of the last attempt, or null if that got no reply. */
    interface Callback {
        void onDone(ClientReply.@Nullable Result result, boolean wasRetried);
    }

    private final Supplier<NodeId> coordinators;
    private final HybridClock versions;

    RetryingClient(World world, int number, Supplier<NodeId> coordinators) {
        super(world, new NodeId(-2, number), "client-" + number);
        this.coordinators = coordinators;
        this.versions = new HybridClock(environment.id(), environment.clock(), Duration.ZERO);
    }

    /** Sends a request, and retries it once if the reply is slow. */
    void call(AttemptFactory requests, Callback callback) {
        call(requests, 1, result -> result == null, callback);
    }

    /** Sends a request, and retries it while {@code isRetried} accepts its result, which is null for a slow reply. */
    void call(
            AttemptFactory requests,
            int retries,
            Predicate<ClientReply.@Nullable Result> isRetried,
            Callback callback) {
        IdempotencyKey origin = new IdempotencyKey(
                versions.stamp(),
                world.nowNanos(),
                false,
                world.clientId(environment.id().toString()));
        long deadlineNanos = world.nowNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
        WriteAttempts attempts = new WriteAttempts(origin, true, this::timestampAbove);
        attempt(new Call(requests, attempts, deadlineNanos, isRetried, callback), retries, false);
    }

    private record Call(
            AttemptFactory requests,
            WriteAttempts attempts,
            long deadlineNanos,
            Predicate<ClientReply.@Nullable Result> isRetried,
            Callback callback) {}

    private long timestampAbove(long timestamp) {
        versions.observe(new Version(timestamp, environment.id()));
        return versions.stamp().timestamp();
    }

    private void attempt(Call call, int retries, boolean wasRetried) {
        Duration timeout = retries > 0 ? RETRY_DELAY : Duration.ofNanos(call.deadlineNanos() - world.nowNanos());
        WriteAttempts.Attempt[] sent = new WriteAttempts.Attempt[1];
        RequestFactory request = (id, ignored) -> {
            sent[0] = call.attempts().next(origin -> call.requests().create(id, call.deadlineNanos(), origin));
            return sent[0].request();
        };
        send(coordinators.get(), timeout, request, reply -> {
            ClientReply.Result result =
                    reply == null ? null : resultOf(call.attempts().onReply(sent[0], reply));
            boolean hasTimeLeft = world.nowNanos() < call.deadlineNanos();
            if (hasTimeLeft && call.attempts().canRestamp()) {
                attempt(call, retries, true);
            } else if (hasTimeLeft && retries > 0 && call.isRetried().test(result)) {
                attempt(call, retries - 1, true);
            } else {
                call.callback().onDone(result, wasRetried);
            }
        });
    }
}
