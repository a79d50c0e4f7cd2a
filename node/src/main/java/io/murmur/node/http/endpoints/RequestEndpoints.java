package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.Trace;
import io.murmur.quorum.common.QuorumCounter;
import java.util.Comparator;
import java.util.List;

/**
 * Serves {@code /requests} and {@code /requests/slow}: traces of the in-flight and recent slow requests that this node
 * coordinates.
 */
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
        routes.get(
                "/requests/slow",
                (request, responder) -> responder.respondAsync(EngineShard.queryAll(node.shards(), Slow::of)
                        .thenApplyAsync(
                                shards -> Response.json(slow(shards, KeyNames.visibleTo(request.user()))),
                                node.httpWorker())));
    }

    /** One shard's in-flight requests, sampled on its event loop. */
    private record InFlight(int number, List<Trace> oldest) {
        static InFlight of(EngineShard shard) {
            return new InFlight(shard.quorum().pendingCalls(), shard.quorum().inFlightTraces(MAX_TRACES));
        }
    }

    /** One shard's recent slow requests, sampled on its event loop. */
    private record Slow(long sinceStart, List<Trace> latest) {
        static Slow of(EngineShard shard) {
            return new Slow(
                    shard.quorum().statistics().get(QuorumCounter.SLOW_CALLS),
                    shard.quorum().slowTraces());
        }
    }

    private ObjectNode inFlight(List<InFlight> shards, KeyNames keys) {
        ObjectNode json = json();
        json.put("underway", shards.stream().mapToInt(InFlight::number).sum());
        List<Trace> oldest = shards.stream()
                .flatMap(shard -> shard.oldest().stream())
                .sorted(Comparator.comparingInt(Trace::micros).reversed())
                .limit(MAX_TRACES)
                .toList();
        write(json.putArray("oldestFirst"), oldest, keys);
        return json;
    }

    private ObjectNode slow(List<Slow> shards, KeyNames keys) {
        ObjectNode json = json();
        json.put("thresholdMillis", node.configuration().slowRequestThreshold().toMillis());
        json.put("sinceStart", shards.stream().mapToLong(Slow::sinceStart).sum());
        List<Trace> latest = shards.stream()
                .flatMap(shard -> shard.latest().stream())
                .sorted(Comparator.comparingLong(RequestEndpoints::endedAtMillis)
                        .reversed())
                .limit(MAX_TRACES)
                .toList();
        write(json.putArray("latestFirst"), latest, keys);
        return json;
    }

    private static long endedAtMillis(Trace trace) {
        return trace.startedAtMillis() + trace.micros() / 1000;
    }

    private ObjectNode json() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("node", node.configuration().name());
    }

    private void write(ArrayNode lines, List<Trace> traces, KeyNames keys) {
        Ring ring = node.ringIfFormed();
        traces.forEach(trace -> TraceJson.write(lines.addObject(), trace, ring, keys));
    }
}
