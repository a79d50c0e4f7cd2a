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

/** Serves {@code /users}: lists, adds, changes and removes users. Only the export for backups has hashes. */
record UserEndpoints(NodeView node) implements HttpEndpointGroup {

    @Override
    public void addTo(Routes routes) {
        routes.getProcess(
                "/users", (request, responder) -> responder.json(security().describeUsers()));
        routes.post("/users/changes", this::change);
        routes.getValues("/users/all", this::export);
        routes.post("/users/all", this::replace);
    }

    private void export(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        ClusterUsers initial = securityForHashes().initialUsers();
        ClusterUsers users = node.requireRing().users();
        responder.json(Map.of("users", users.json(), "initial", users.equals(initial)));
    }

    private void replace(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        propose(securityForHashes().userReplacement(new ClusterUsers(request.text()), request.user()), responder);
    }

    private Security securityForHashes() throws HttpStatusException {
        if (security().isOptional()) {
            throw new HttpStatusException(
                    HttpResponseStatus.CONFLICT,
                    "anyone could read the hash while security is optional; use the users file until it is on");
        }
        return security();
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
        StrictJson.allowFields(
                body, "a user", "change", "name", "password", "token", "keepPrevious", "rights", "channels");
        String kind = body.path("change").asText();
        checkRequest(kind.matches("add|change|remove"), "\"change\" must be add, change or remove");
        Security security = Users.SECRETS.stream().anyMatch(body::has) ? securityForHashes() : security();
        propose(security.userChange(kind, body.without("change"), request.user()), responder);
    }

    private void propose(UnaryOperator<ClusterUsers> change, HttpResponder responder) {
        responder.respondAsync(node.cacheAdmin()
                .propose(callback -> node.engine().changeUsers(change, callback))
                .thenCompose(ring -> node.engine().queryCluster(view -> view.namesBehind(ring)))
                .thenApply(names -> Response.json(Map.of("unconfirmed", names)))
                .exceptionally(CacheEndpoints::errorResponse));
    }
}
