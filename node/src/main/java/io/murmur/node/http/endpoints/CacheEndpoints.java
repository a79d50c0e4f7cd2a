package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.murmur.engine.EngineShard;
import io.murmur.model.CacheSettings;
import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.PrefixRemovals;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.node.inspect.KeyNames;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.timing.WaitRecorder;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves {@code /caches}: lists, creates, updates, clears and drops caches. */
final class CacheEndpoints implements HttpEndpointGroup {

    private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(10);

    private final NodeView node;
    private final PrefixRemovals removals;

    CacheEndpoints(NodeView node) {
        this.node = node;
        this.removals = new PrefixRemovals(node.engine(), node.clock(), node.httpLoop());
    }

    @Override
    public void addTo(Routes routes) {
        routes.get("/caches", (request, responder) -> responder.respondAsync(listCaches()));
        routes.get("/caches/{cache}", this::describeCache);
        routes.get("/caches/{cache}/counts/{p}", this::count);
        routes.add(new KeyListEndpoint(node));
        routes.post("/caches/changes", this::change);
        routes.get("/caches/removals/{id}", this::removal);
    }

    private CompletableFuture<Response> listCaches() {
        return EngineShard.cacheUsage(node.shards()).thenApply(usageByCache -> {
            Long maxBytes = CacheStatus.nullIfUnlimited(node.caches().maxBytes());
            List<CacheStatus> caches = CacheStatus.of(node.caches(), usageByCache);
            return Response.json(new CacheStatus.All(node.configuration().name(), maxBytes, caches));
        });
    }

    private void describeCache(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        CacheSettings cache = RepairRequest.cache(node.caches(), request.variable("cache"));
        responder.respondAsync(cacheJson(cache)
                .thenCombine(
                        ConsumerGroupsJson.of(node, cache.name(), KeyNames.visibleTo(request.user())),
                        (cacheJson, consumers) -> Response.json(cacheJson.setAll(consumers))));
    }

    private CompletableFuture<Response> describeCache(CacheSettings cache) {
        return cacheJson(cache).thenApply(Response::json);
    }

    private CompletableFuture<ObjectNode> cacheJson(CacheSettings cache) {
        return EngineShard.cacheUsage(node.shards())
                .thenApply(usageByCache -> ApiJson.tree(CacheStatus.of(node.caches(), cache, usageByCache)));
    }

    private void count(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        String cache =
                RepairRequest.cache(node.caches(), request.variable("cache")).name();
        Ring ring = node.requireRing();
        List<String> bounds = Splitter.on('-').limit(2).splitToList(request.variable("p"));
        long first = EndpointRequest.number(bounds.getFirst());
        long last = EndpointRequest.number(bounds.getLast());
        if (first < 0 || last < first || last >= ring.partitions()) {
            throw HttpStatusException.notFound("the partitions are numbered 0 to " + (ring.partitions() - 1)
                    + "; give one, or a range such as 0-3");
        }
        SlotSet slots = SlotSet.range(ring.firstSlot((int) first), ring.lastSlot((int) last));
        long deadlineNanos = node.clock().monotonicNanos() + COUNT_TIMEOUT.toNanos();
        CountCall call = new CountCall(cache, slots, null, deadlineNanos, () -> true, WaitRecorder.NONE);
        node.engine().countKeys(call, node.httpLoop(), outcome -> responder.respond(countResponse(outcome)));
    }

    private static Response countResponse(CountOutcome outcome) {
        return switch (outcome) {
            case CountOutcome.Counted counted -> Response.json(Map.of("keys", counted.keys()));
            case CountOutcome.Failed failed ->
                Response.error(
                        HttpResponseStatus.SERVICE_UNAVAILABLE, failed.failure().message());
        };
    }

    private void change(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        CacheRequest cacheRequest = CacheRequest.read(request.text());
        CacheAdmin admin = node.cacheAdmin();
        CompletableFuture<Response> done = switch (cacheRequest.change()) {
            case CREATE ->
                admin.create(cacheRequest.cache(), cacheRequest.settings()).thenCompose(this::describeCache);
            case SET -> admin.set(cacheRequest.cache(), cacheRequest.settings()).thenCompose(this::describeCache);
            case CLEAR -> clear(cacheRequest);
            case DROP -> admin.drop(cacheRequest.cache()).thenApply(ignored -> done(cacheRequest));
        };
        responder.respondAsync(done.exceptionally(CacheEndpoints::errorResponse));
    }

    static Response errorResponse(Throwable failure) {
        CacheAdmin.Refused refused = CacheAdmin.Refused.of(failure);
        return Response.error(
                refused.isUnknownCache() ? HttpResponseStatus.NOT_FOUND : HttpResponseStatus.CONFLICT,
                String.valueOf(refused.getMessage()));
    }

    private static Response done(CacheRequest cacheRequest) {
        return Response.json(ApiJson.object()
                .put("change", cacheRequest.change().name().toLowerCase(Locale.ROOT))
                .put("cache", cacheRequest.cache()));
    }

    private CompletableFuture<Response> clear(CacheRequest cacheRequest) throws HttpStatusException {
        String prefix = cacheRequest.prefix();
        if (prefix == null) {
            return node.cacheAdmin().clear(cacheRequest.cache()).thenApply(ignored -> done(cacheRequest));
        }
        RepairRequest.requireListed(node.caches(), cacheRequest.cache());
        PrefixRemovals.@Nullable Removal started =
                removals.start(cacheRequest.cache(), prefix.getBytes(StandardCharsets.UTF_8), node.requireRing());
        if (started == null) {
            throw new HttpStatusException(
                    HttpResponseStatus.TOO_MANY_REQUESTS,
                    PrefixRemovals.MAX_CONCURRENT
                            + " prefix removals are in progress on this node; wait for one to finish");
        }
        return CompletableFuture.completedFuture(Response.json(HttpResponseStatus.ACCEPTED, started.status()));
    }

    private void removal(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        String id = request.variable("id");
        PrefixRemovals.@Nullable Removal removal = removals.get(EndpointRequest.number(id));
        if (removal == null) {
            throw HttpStatusException.notFound(
                    "no removal '" + id + "' is known; it may have finished long ago or before a restart");
        }
        responder.json(removal.status());
    }
}
