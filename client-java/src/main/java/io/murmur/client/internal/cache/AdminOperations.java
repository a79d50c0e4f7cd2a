package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultCacheOptions;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Clock;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.ManageCache.Action;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Sends the requests that create, alter, drop and list caches. Methods block. Thread-safe. */
public final class AdminOperations {
    /** Allows time for the nodes to agree on a cache definition, propagate it, and clear a dropped cache. */
    private static final Duration MANAGE_TIMEOUT = Duration.ofSeconds(30);

    private final Router router;
    private final Clock clock;
    private final Duration requestTimeout;

    public AdminOperations(Router router, Clock clock, Duration requestTimeout) {
        this.router = router;
        this.clock = clock;
        this.requestTimeout = requestTimeout;
    }

    public AdminOperations(CacheRequests requests) {
        this(requests.router(), requests.clock(), requests.timeout(DefaultRequestOptions.DEFAULTS));
    }

    public List<CacheDescription> list() {
        return execute("listCaches", Action.LIST, "default", List.of(), CacheCodec::caches);
    }

    /** Creates, alters or drops a cache, and returns whether anything changed. */
    public boolean change(String operation, Action action, String name, CacheOptions options) {
        List<String> settings = DefaultCacheOptions.of(options).assignments();
        return execute(
                operation,
                action,
                CacheNames.check(name),
                settings,
                (reply, call) -> CacheCodec.changed(
                                CacheCodec.succeeded(CacheCodec.one(reply).result(), null, call))
                        .applied());
    }

    private <T> T execute(
            String operation,
            Action action,
            String name,
            List<String> settings,
            BiFunction<ClientReply, PendingCall, T> decode) {
        router.checkBlockingAllowed();
        boolean isWrite = action != Action.LIST;
        PendingCall call = new PendingCall(
                null,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.ManageCache(id, epoch, deadline, action, name, settings),
                WAIT_FOR_CAPACITY.withIf(isWrite, WRITE.with(BATCH)),
                clock.monotonicNanos() + (isWrite ? MANAGE_TIMEOUT : requestTimeout).toNanos());
        CompletableFuture<T> result = router.observed(
                operation, isWrite ? name : "*", call.reply().thenApply(reply -> decode.apply(reply, call)));
        router.submit(call);
        return Futures.await(result);
    }
}
