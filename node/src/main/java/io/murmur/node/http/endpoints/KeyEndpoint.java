package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.datatypes.operation.CollectionSizes;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.engine.EngineShard;
import io.murmur.engine.ReplicaInspector;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.ClientReply;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.atomic.CasOutcome;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /keys/{cache}/{key}}: a key's type, size and expiry, and its copy on each replica. The response has no
 * value, and needs only the permission to read that key.
 */
final class KeyEndpoint implements HttpEndpointGroup {

    private final NodeView node;

    KeyEndpoint(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.getKey("/keys/{cache}/{key}", this::serve, "trace", "level");
    }

    /** Returns the key in the request path. */
    static Key key(CacheSettings cache, EndpointRequest request) throws HttpStatusException {
        try {
            return new Key(cache.name(), request.variableBytes("key"));
        } catch (IllegalArgumentException e) {
            throw HttpStatusException.badRequest(String.valueOf(e.getMessage()));
        }
    }

    private void serve(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        String name = request.variable("cache");
        Ring ring = node.requireRing();
        CacheSettings cache = name.equals(Caches.LOCKS) ? Caches.locks(ring) : RepairRequest.cache(node.caches(), name);
        Key key = key(cache, request);
        if (!KeyNames.visibleTo(request.user()).mayRead(name, key.bytes())) {
            throw new HttpStatusException(
                    HttpResponseStatus.FORBIDDEN, "the user may not read this key of cache '" + name + "'");
        }
        ReplicaPlan plan = new ReplicaPlan(ring, ring.partitionOf(key.slot()), ring.replication(cache), node.self());
        TracedRead read = TracedRead.fromRequest(request, key, plan);
        EngineShard shard = node.shards().get(node.shardOfSlot(key.slot()));
        responder.respondAsync(shard.query(local -> inspect(local, key, cache, read))
                .thenCompose(inspection -> inspection)
                .thenCompose(this::withHints)
                .thenApply(Response::json));
    }

    /** Adds to each copy that may be stale the nodes that store hints for its replica, of any key. */
    private CompletableFuture<ObjectNode> withHints(ObjectNode page) {
        if (page.path("allAgree").asBoolean()) {
            return CompletableFuture.completedFuture(page);
        }
        return node.inspector().ask(HintsQuery.NAME, KeyNames.ALL).thenApply(hints -> {
            for (JsonNode copy : page.path("copies")) {
                if (!copy.path("agrees").asBoolean()) {
                    ArrayNode holders = ((ObjectNode) copy).putArray("hintsOn");
                    hints.path("targets")
                            .path(copy.path("id").asText())
                            .fieldNames()
                            .forEachRemaining(holders::add);
                }
            }
            return page;
        });
    }

    /** Reads every replica's copy of a key. Runs on the key's shard, and completes on the HTTP worker. */
    private CompletableFuture<ObjectNode> inspect(
            EngineShard shard, Key key, CacheSettings cache, @Nullable TracedRead read) {
        CompletableFuture<ReplicaInspector.Result> copies = new CompletableFuture<>();
        shard.replicaInspector().inspect(key, cache.replicas(), copies::complete);
        return copies.thenCompose(seen -> {
            long nowMillis = node.engine().clock().wallMillis();
            long deadlineNanos = node.clock().monotonicNanos()
                    + node.configuration().readTimeout().toNanos();
            KeyJson json = new KeyJson(
                    key,
                    cache,
                    seen,
                    nowMillis,
                    node.store().purgeBoundaries(shard.index()).of(key.slot()));
            // Read only after inspecting the copies, because read repair may change them.
            CompletableFuture<Optional<ClientReply>> traced = read == null
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : read.execute(shard, deadlineNanos).thenApply(Optional::of);
            return countElements(shard, key, json.value(), deadlineNanos)
                    .thenCombineAsync(
                            traced,
                            (elements, reply) -> {
                                ObjectNode page = json.render(elements);
                                reply.ifPresent(present -> TracedRead.write(page, present, seen.ring()));
                                return page;
                            },
                            node.httpWorker());
        });
    }

    /**
     * Counts the elements of a collection. Its root has the number, so pages are read only to subtract expired
     * elements. The result is empty for any other value, or if those pages are unavailable.
     */
    private CompletableFuture<Optional<Integer>> countElements(
            EngineShard shard, Key key, Cell.@Nullable Live value, long deadlineNanos) {
        CompletableFuture<Optional<Integer>> count = new CompletableFuture<>();
        AtomicExecutor pages = node.engine().pages().newOperation(shard.loop());
        pages.read(
                key,
                value,
                deadlineNanos,
                cell -> CollectionSizes.of(cell, node.engine().clock().wallMillis(), pages.pages(key)),
                outcome -> count.complete(
                        outcome instanceof CasOutcome.Done<Optional<Integer>> done ? done.result() : Optional.empty()));
        return count;
    }
}
