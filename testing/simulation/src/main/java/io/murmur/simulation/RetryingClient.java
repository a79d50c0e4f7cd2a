package io.murmur.simulation;

import io.murmur.model.HybridClock;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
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
        attempt(
                requests,
                new IdempotencyKey(
                        versions.stamp(),
                        world.nowNanos(),
                        false,
                        world.clientId(environment.id().toString())),
                retries,
                isRetried,
                callback);
    }

    private void attempt(
            AttemptFactory requests,
            IdempotencyKey origin,
            int retries,
            Predicate<ClientReply.@Nullable Result> isRetried,
            Callback callback) {
        long deadlineNanos = origin.sinceNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
        Duration timeout = retries > 0 ? RETRY_DELAY : Duration.ofNanos(deadlineNanos - world.nowNanos());
        send(coordinators.get(), timeout, (id, ignored) -> requests.create(id, deadlineNanos, origin), reply -> {
            if (retries > 0 && isRetried.test(resultOf(reply)) && world.nowNanos() < deadlineNanos) {
                IdempotencyKey retry = origin.asRetry();
                attempt(requests, retry, retries - 1, isRetried, callback);
            } else {
                callback.onDone(resultOf(reply), origin.isRetry());
            }
        });
    }
}
