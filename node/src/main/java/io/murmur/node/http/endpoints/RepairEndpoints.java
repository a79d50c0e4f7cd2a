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
import java.util.Map;
import java.util.Set;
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
        routes.get(
                "/hints",
                (request, responder) -> responder.respondAsync(EngineShard.queryAll(node.shards(), HintsOfShard::of)
                        .thenApplyAsync(
                                shards -> Response.json(json.hints(node.ringIfFormed(), shards)), node.httpWorker())));
        routes.get(
                "/anti-entropy",
                (request, responder) -> responder.respondAsync(EngineShard.queryAll(node.shards(), SyncOfShard::of)
                        .thenApplyAsync(
                                shards -> Response.json(json.antiEntropy(shards)
                                        .put(
                                                "scannedBytes",
                                                node.store().counters().get(StoreCounter.SCANNED_BYTES))),
                                node.httpWorker())));
        routes.get(
                "/anti-entropy/digests",
                (request, responder) ->
                        responder.respondAsync(digests.json(node.requireRing()).thenApply(Response::json)));
        routes.get("/partitions", this::partitions, "only");
        routes.get("/partitions/{p}", this::partition);
        routes.get("/repairs/{id}", this::repair);
        routes.post("/repairs", this::startRepair);
    }

    private void partitions(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        Ring ring = node.requireRing();
        PartitionFilter only = only(request.parameter("only"));
        responder.respondAsync(EngineShard.queryAll(node.shards(), shard -> partitionsOf(shard, ring))
                .thenApplyAsync(
                        shards -> {
                            Map<Integer, LocalPartition> all = new HashMap<>();
                            shards.forEach(all::putAll);
                            return Response.json(json.partitions(ring, all, only));
                        },
                        node.httpWorker()));
    }

    private static @Nullable PartitionFilter only(@Nullable String value) throws HttpStatusException {
        if (value == null) {
            return null;
        }
        for (PartitionFilter only : PartitionFilter.values()) {
            if (only.label().equals(value)) {
                return only;
            }
        }
        throw HttpStatusException.badRequest("parameter 'only' is '" + value + "'; expected one of "
                + Arrays.stream(PartitionFilter.values())
                        .map(PartitionFilter::label)
                        .collect(Collectors.joining(", ")));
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
