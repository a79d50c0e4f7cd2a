package io.murmur.client.internal.cache;

import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultCacheOptions;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Clock;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.ManageCache.Action;
import java.time.Duration;
import java.util.List;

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
        PendingCall call = submit(Action.LIST, "default", List.of(), requestTimeout);
        return CacheCodec.caches(Futures.await(call.reply()), call);
    }

    /** Creates, alters or drops a cache, and returns whether anything changed. */
    public boolean change(Action action, String name, CacheOptions options) {
        PendingCall call = submit(
                action, CacheNames.check(name), DefaultCacheOptions.of(options).assignments(), MANAGE_TIMEOUT);
        Result result = CacheCodec.one(Futures.await(call.reply())).result();
        return CacheCodec.changed(CacheCodec.succeeded(result, null, call)).applied();
    }

    private PendingCall submit(Action action, String name, List<String> settings, Duration timeout) {
        router.checkBlockingAllowed();
        boolean isWrite = action != Action.LIST;
        PendingCall call = new PendingCall(
                null,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.ManageCache(id, epoch, deadline, action, name, settings),
                isWrite,
                isWrite,
                clock.monotonicNanos() + timeout.toNanos());
        router.submit(call);
        return call;
    }
}
