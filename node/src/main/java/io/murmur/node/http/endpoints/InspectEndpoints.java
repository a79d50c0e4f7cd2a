package io.murmur.node.http.endpoints;

import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.inspect.ClusterInspector;
import io.murmur.node.inspect.ClusterQuery;
import io.murmur.node.inspect.KeyNames;

/** Serves each registered {@link ClusterQuery} at its path. */
record InspectEndpoints(ClusterInspector inspector) implements HttpEndpointGroup {

    @Override
    public void addTo(Routes routes) {
        for (ClusterQuery<?> query : inspector.queries()) {
            routes.get(
                    query.path(),
                    (request, responder) -> responder.respondAsync(inspector
                            .ask(query.name(), KeyNames.visibleTo(request.user()))
                            .thenApply(Response::json)));
        }
    }
}
