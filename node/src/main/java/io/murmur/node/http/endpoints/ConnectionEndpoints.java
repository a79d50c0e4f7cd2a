package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.net.ConnectionSnapshot;
import io.murmur.node.net.ShardLinks;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** Serves {@code /connections}: the node's incoming and outgoing connections. */
final class ConnectionEndpoints implements HttpEndpointGroup {

    private final NodeView node;

    ConnectionEndpoints(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.get(
                "/connections",
                (request, responder) -> responder.respondAsync(connections().thenApply(Response::json)));
    }

    private CompletableFuture<ObjectNode> connections() {
        CompletableFuture<List<ConnectionSnapshot>> accepted = node.server().snapshot();
        CompletableFuture<List<List<ConnectionSnapshot>>> shards =
                node.shardLinks().snapshot();
        CompletableFuture<List<ConnectionSnapshot>> control = node.control().links();
        return CompletableFuture.allOf(accepted, shards, control)
                .thenApplyAsync(ignored -> json(accepted.join(), control.join(), shards.join()), node.httpWorker());
    }

    private ObjectNode json(
            List<ConnectionSnapshot> accepted,
            List<ConnectionSnapshot> control,
            List<List<ConnectionSnapshot>> shards) {
        ObjectNode json = ApiJson.object();
        json.put("node", node.configuration().name());
        ArrayNode lines = json.putArray("accepted");
        for (ConnectionSnapshot connection : accepted) {
            describe(lines.addObject(), connection).put("inFlight", connection.inFlight());
        }
        ArrayNode opened = json.putArray("opened");
        links(opened, "control", control);
        for (int set = 0; set < shards.size(); set++) {
            links(opened, "shard " + ShardLinks.firstShardOf(set), shards.get(set));
        }
        json.putObject("http")
                .put("connections", node.http().connections())
                .put("streams", node.http().streams());
        return json;
    }

    private static void links(ArrayNode lines, String loop, List<ConnectionSnapshot> links) {
        for (ConnectionSnapshot link : links) {
            describe(lines.addObject().put("loop", loop), link);
        }
    }

    private static ObjectNode describe(ObjectNode line, ConnectionSnapshot connection) {
        return line.put(
                        "kind",
                        connection.kind().name().toLowerCase(Locale.ROOT).replace('_', ' '))
                .put("name", connection.name())
                .put("address", connection.address())
                .put("ageSeconds", connection.ageMillis() / 1e3)
                .put("waitingBytes", connection.waitingBytes())
                .put("writable", connection.isWritable());
    }
}
