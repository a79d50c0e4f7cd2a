package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cache.eviction.CacheUse;
import io.murmur.engine.EngineShard;
import io.murmur.model.CacheSettings;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.PrefixRemovals;
import io.murmur.node.http.HttpAnswer;
import io.murmur.node.http.HttpRefusal;
import io.murmur.node.http.PageRequest;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Pages of the caches: to be looked at, and to be made, changed, cleared and dropped. */
final class CachePages implements Pages {

    private final NodeView node;
    private final PrefixRemovals removals;

    CachePages(NodeView node) {
        this.node = node;
        this.removals = new PrefixRemovals(node.engine(), node.clock(), node.httpLoop());
    }

    @Override
    public void addTo(Routes routes) {
        routes.get("/caches", (request, answer) -> answer.when(all()));
        routes.get("/caches/{cache}", this::one);
        routes.post("/caches/changes", this::change);
        routes.get("/caches/removals/{id}", this::removal);
    }

    private CompletableFuture<Response> all() {
        return EngineShard.cacheUses(node.shards()).thenApply(uses -> {
            ObjectNode page = JsonNodeFactory.instance.objectNode();
            page.put("node", node.configuration().name());
            long maxBytes = node.caches().maxBytes();
            page.put("maxBytes", maxBytes == Long.MAX_VALUE ? null : (Long) maxBytes);
            page.set("caches", CacheJson.lines(node.caches(), uses));
            return Response.json(page);
        });
    }

    private void one(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        CacheSettings cache = RepairRequest.cache(node.caches(), request.variable("cache"));
        answer.when(line(cache)
                .thenCombine(
                        FollowersJson.of(node, cache.name()),
                        (line, followers) -> Response.json(line.setAll(followers))));
    }

    private CompletableFuture<Response> one(CacheSettings cache) {
        return line(cache).thenApply(Response::json);
    }

    private CompletableFuture<ObjectNode> line(CacheSettings cache) {
        return EngineShard.cacheUses(node.shards())
                .thenApply(
                        uses -> CacheJson.line(node.caches(), cache, uses.getOrDefault(cache.name(), CacheUse.NONE)));
    }

    private void change(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        CacheRequest asked = CacheRequest.read(request.text());
        CacheAdmin admin = node.cacheAdmin();
        CompletableFuture<Response> done = switch (asked.change()) {
            case CREATE -> admin.create(asked.cache(), asked.settings()).thenCompose(this::one);
            case SET -> admin.set(asked.cache(), asked.settings()).thenCompose(this::one);
            case CLEAR -> clear(asked);
            case DROP -> admin.drop(asked.cache()).thenApply(ignored -> done(asked));
        };
        answer.when(done.exceptionally(CachePages::refusal));
    }

    private static Response refusal(Throwable failure) {
        CacheAdmin.Refused refused = CacheAdmin.Refused.of(failure);
        return Response.error(
                refused.isUnknown() ? HttpResponseStatus.NOT_FOUND : HttpResponseStatus.CONFLICT,
                String.valueOf(refused.getMessage()));
    }

    private static Response done(CacheRequest asked) {
        return Response.json(JsonNodeFactory.instance
                .objectNode()
                .put("change", asked.change().name().toLowerCase(Locale.ROOT))
                .put("cache", asked.cache()));
    }

    private CompletableFuture<Response> clear(CacheRequest asked) throws HttpRefusal {
        String prefix = asked.prefix();
        if (prefix == null) {
            return node.cacheAdmin().clear(asked.cache()).thenApply(ignored -> done(asked));
        }
        RepairRequest.requireListed(node.caches(), asked.cache());
        PrefixRemovals.@Nullable Removal begun =
                removals.begin(asked.cache(), prefix.getBytes(StandardCharsets.UTF_8), node.ringOrRefusal());
        if (begun == null) {
            throw new HttpRefusal(
                    HttpResponseStatus.TOO_MANY_REQUESTS,
                    PrefixRemovals.MAX_UNDER_WAY + " such removals are under way at this node; wait for one to end");
        }
        return CompletableFuture.completedFuture(Response.json(HttpResponseStatus.ACCEPTED, removal(begun)));
    }

    private void removal(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        String id = request.variable("id");
        PrefixRemovals.@Nullable Removal removal = removals.get(PageRequest.number(id));
        if (removal == null) {
            throw HttpRefusal.unknown(
                    "no removal '" + id + "' has been asked for since this node started, or it is long over");
        }
        answer.json(removal(removal));
    }

    private static ObjectNode removal(PrefixRemovals.Removal removal) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("id", removal.id())
                .put("cache", removal.cache())
                .put("removed", removal.removed())
                .put("partitionsDone", removal.partitionsDone())
                .put("partitions", removal.partitions())
                .put("isOver", removal.isOver())
                .put("failure", removal.failure());
    }
}
