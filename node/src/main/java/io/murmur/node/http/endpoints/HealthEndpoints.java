package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.Nullable;

/** Serves the liveness and readiness probes for orchestrators and load balancers. */
final class HealthEndpoints implements HttpEndpointGroup {

    private final NodeView node;

    HealthEndpoints(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        // Accept and ignore 'verbose', which orchestrators often send.
        routes.getPublic("/health/live", (request, responder) -> responder.json(status("live", null)), "verbose");
        routes.getPublic("/health/ready", this::ready, "verbose");
    }

    private void ready(EndpointRequest request, HttpResponder responder) {
        responder.respondAsync(node.readiness()
                .unavailableReason()
                .thenApply(reason -> reason.isEmpty()
                        ? Response.json(status("ready", null))
                        : Response.json(HttpResponseStatus.SERVICE_UNAVAILABLE, status("not ready", reason.get()))));
    }

    private ObjectNode status(String status, @Nullable String reason) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("status", status);
        body.put("node", node.configuration().name());
        if (reason != null) {
            body.put("reason", reason);
        }
        return body;
    }
}
