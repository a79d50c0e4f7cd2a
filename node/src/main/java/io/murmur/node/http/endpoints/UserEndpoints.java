package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.security.Security;
import io.murmur.security.Users;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Serves {@code /users}: lists, adds, changes and removes users. No response contains a hash. */
record UserEndpoints(NodeView node) implements HttpEndpointGroup {

    @Override
    public void addTo(Routes routes) {
        routes.getProcess(
                "/users", (request, responder) -> responder.json(security().describeUsers()));
        routes.post("/users/changes", this::change);
    }

    private Security security() throws HttpStatusException {
        Security security = node.security();
        if (security == null) {
            throw new HttpStatusException(HttpResponseStatus.CONFLICT, "security is off; users need 'security: on'");
        }
        return security;
    }

    private void change(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        ObjectNode body = (ObjectNode) StrictJson.readObject(request.text(), "with \"change\" and \"name\"");
        StrictJson.allowFields(body, "a user", "change", "name", "password", "token", "rights", "channels");
        String kind = body.path("change").asText();
        checkRequest(kind.matches("add|change|remove"), "\"change\" must be add, change or remove");
        if (security().isOptional() && Users.SECRETS.stream().anyMatch(body::has)) {
            throw new HttpStatusException(
                    HttpResponseStatus.CONFLICT,
                    "anyone could read the hash while security is optional; use the users file until it is on");
        }
        UnaryOperator<ClusterUsers> change = security().userChange(kind, body.without("change"), request.user());
        responder.respondAsync(node.cacheAdmin()
                .propose(callback -> node.engine().changeUsers(change, callback))
                .thenCompose(ring -> node.engine().queryCluster(view -> view.namesBehind(ring)))
                .thenApply(names -> Response.json(Map.of("unconfirmed", names)))
                .exceptionally(CacheEndpoints::errorResponse));
    }
}
