package io.murmur.node.http.endpoints;

import io.murmur.engine.EngineShard;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.endpoints.RepairJson.HintsOfShard;
import io.murmur.node.http.endpoints.RepairJson.LocalPartition;
import io.murmur.node.http.endpoints.RepairJson.PartitionDetails;
import io.murmur.node.http.endpoints.RepairJson.PartitionFilter;
import io.murmur.node.http.endpoints.RepairJson.SyncOfShard;
import io.murmur.storage.runtime.StoreCounter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Serves the endpoints that show hints and the anti-entropy state, and that start repairs. */
final class RepairEndpoints implements HttpEndpointGroup {

    private final NodeView node;
    private final RepairJson json;
    private final DigestsEndpoint digests;
    private final RequestedRepairs repairs;

    RepairEndpoints(NodeView node) {
        this.node = node;
        NodeConfiguration configuration = node.configuration();
        this.json =
                new RepairJson(node.self(), configuration.name(), node.engine().clock());
        this.digests = new DigestsEndpoint(node);
        this.repairs = new RequestedRepairs(node.self(), node.caches(), node.shards());
    }

    @Override
    public void addTo(Routes routes) {
        routes.get("/hints", this::hints);
        routes.get("/anti-entropy", this::antiEntropy);
        routes.get(
                "/anti-entropy/digests",
                (request, responder) ->
                        responder.respondAsync(digests.json(node.requireRing()).thenApply(Response::json)));
        routes.get("/partitions", this::partitions, "only");
        routes.get("/partitions/{p}", this::partition);
        routes.get("/repairs/{id}", this::repair);
        routes.post("/repairs", this::startRepair);
    }

    /** Queries every shard, and responds with the JSON that the HTTP worker renders from the results. */
    private <T> void respond(
            HttpResponder responder, Function<EngineShard, T> query, Function<List<T>, Object> render) {
        responder.respondAsync(EngineShard.queryAll(node.shards(), query)
                .thenApplyAsync(shards -> Response.json(render.apply(shards)), node.httpWorker()));
    }

    private void hints(EndpointRequest request, HttpResponder responder) {
        respond(responder, HintsOfShard::of, shards -> json.hints(node.ringIfFormed(), shards));
    }

    private void antiEntropy(EndpointRequest request, HttpResponder responder) {
        long scannedBytes = node.store().counters().get(StoreCounter.SCANNED_BYTES);
        respond(responder, SyncOfShard::of, shards -> json.antiEntropy(shards).put("scannedBytes", scannedBytes));
    }

    private void partitions(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        Ring ring = node.requireRing();
        PartitionFilter only = only(request.parameter("only"));
        respond(responder, shard -> partitionsOf(shard, ring), shards -> {
            Map<Integer, LocalPartition> all = new HashMap<>();
            shards.forEach(all::putAll);
            return json.partitions(ring, all, only);
        });
    }

    private static @Nullable PartitionFilter only(@Nullable String value) throws HttpStatusException {
        if (value == null) {
            return null;
        }
        for (PartitionFilter only : PartitionFilter.values()) {
            if (RepairJson.label(only).equals(value)) {
                return only;
            }
        }
        throw HttpStatusException.badRequest("parameter 'only' is '" + value + "'; expected one of "
                + Arrays.stream(PartitionFilter.values()).map(RepairJson::label).collect(Collectors.joining(", ")));
    }

    /** Samples all partitions of a shard. Must run on the shard's event loop. */
    private Map<Integer, LocalPartition> partitionsOf(EngineShard shard, Ring ring) {
        Map<Integer, LocalPartition> local = new HashMap<>();
        Set<Integer> needingRepair = LocalPartition.needingRepair(shard);
        for (int partition = shard.index();
                partition < ring.partitions();
                partition += node.shards().size()) {
            local.put(partition, LocalPartition.of(shard, node.store(), ring, partition, needingRepair));
        }
        return local;
    }

    private void partition(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        Ring ring = node.requireRing();
        int partition = partition(request.variable("p"), ring);
        EngineShard shard = node.shards().get(partition % node.shards().size());
        responder.respondAsync(node.engine().queryCluster(view -> view).thenCompose(view -> {
            Ring seen = view.ring() == null ? ring : view.ring();
            return shard.query(local -> PartitionDetails.of(local, node.store(), seen, partition))
                    .thenApplyAsync(
                            local -> Response.json(
                                    json.partition(seen, view.endpoints(), partition, shard.index(), local)),
                            node.httpWorker());
        }));
    }

    private static int partition(String text, Ring ring) throws HttpStatusException {
        long partition = EndpointRequest.number(text);
        if (partition < 0 || partition >= ring.partitions()) {
            throw HttpStatusException.notFound(RepairRequest.noPartition(text, ring));
        }
        return (int) partition;
    }

    private void repair(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        String id = request.variable("id");
        RequestedRepairs.Repair repair = repairs.repair(EndpointRequest.number(id));
        if (repair == null) {
            throw HttpStatusException.notFound(
                    "no repair '" + id + "' is known; it may have finished long ago or before a restart");
        }
        responder.json(json.repair(repair));
    }

    private void startRepair(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        Ring ring = node.requireRing();
        RepairRequest wanted = RepairRequest.read(
                request.text(), ring, node.self(), node.caches().names());
        RequestedRepairs.Repair repair = repairs.start(wanted, ring);
        if (repair == null) {
            throw new HttpStatusException(
                    HttpResponseStatus.TOO_MANY_REQUESTS,
                    RequestedRepairs.MAX_CONCURRENT + " repairs are in progress on this node; wait for one to finish");
        }
        responder.respond(Response.json(HttpResponseStatus.ACCEPTED, json.repair(repair)));
    }
}
