package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.Trace;
import java.util.Comparator;
import java.util.List;

/** Serves {@code /requests}: the traces of the requests in flight that this node coordinates. */
final class RequestEndpoints implements HttpEndpointGroup {

    /** Maximum number of traces in a response. */
    private static final int MAX_TRACES = 100;

    private final NodeView node;

    RequestEndpoints(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.get(
                "/requests",
                (request, responder) -> responder.respondAsync(EngineShard.queryAll(node.shards(), InFlight::of)
                        .thenApplyAsync(
                                shards -> Response.json(inFlight(shards, KeyNames.visibleTo(request.user()))),
                                node.httpWorker())));
    }

    /** One shard's in-flight requests, sampled on its event loop. */
    private record InFlight(int number, List<Trace> oldest) {
        static InFlight of(EngineShard shard) {
            return new InFlight(shard.quorum().pendingCalls(), shard.quorum().inFlightTraces(MAX_TRACES));
        }
    }

    private ObjectNode inFlight(List<InFlight> shards, KeyNames keys) {
        ObjectNode json = ApiJson.object().put("node", node.configuration().name());
        json.put("inFlight", shards.stream().mapToInt(InFlight::number).sum());
        Ring ring = node.ringIfFormed();
        ArrayNode lines = json.putArray("oldestFirst");
        shards.stream()
                .flatMap(shard -> shard.oldest().stream())
                .sorted(Comparator.comparingInt(Trace::micros).reversed())
                .limit(MAX_TRACES)
                .forEachOrdered(trace -> TraceJson.write(lines.addObject(), trace, ring, keys));
        return json;
    }
}
