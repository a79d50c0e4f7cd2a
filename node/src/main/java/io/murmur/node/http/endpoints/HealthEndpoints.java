package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Joiner;
import io.murmur.engine.ClusterView;
import io.murmur.model.ring.Member;
import io.murmur.node.control.Health;
import io.murmur.node.http.HttpEndpoint;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.SafeToStop;
import io.murmur.node.inspect.Diagnosis;
import io.murmur.quorum.plan.Availability;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves the health checks for orchestrators, load balancers and scripts. */
final class HealthEndpoints implements HttpEndpointGroup {

    private final NodeView node;

    HealthEndpoints(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        // Accept and ignore 'verbose', which orchestrators often send.
        routes.getPublic("/health/live", (request, responder) -> responder.json(status("live", null)), "verbose");
        routes.getPublic("/health/ready", check("ready", Health::notReadyReason), "verbose");
        routes.getPublic(
                "/health/cluster",
                (request, responder) -> responder.respondAsync(node.engine()
                        .queryCluster(view -> view)
                        .thenCompose(view -> node.readiness()
                                .health(health -> verdict("available", clusterProblem(view, health))))));
        routes.getPublic(
                "/health/safe-to-stop", beforeStop(health -> verdict("safe to stop", health.stopBlocker(node.self()))));
        routes.get("/cluster/safe-to-stop", beforeStop(HealthEndpoints::stopBlockers));
        routes.get(
                "/cluster/problems",
                (request, responder) -> responder.respondAsync(node.engine()
                        .queryCluster(view -> view)
                        .thenCompose(node::diagnose)
                        .thenApply(Response::json)));
    }

    private @Nullable String clusterProblem(ClusterView view, Health health) {
        String problems =
                Joiner.on("; ").skipNulls().join(node.server().clusterCheck().conflict(), health.unavailableReason());
        if (problems.isEmpty()) {
            return null;
        }
        return node.diagnose(view, health)
                .find(Diagnosis.Cause.CUT_OFF)
                .map(cutOff -> problems + ". " + cutOff.description())
                .orElse(problems);
    }

    private HttpEndpoint check(String status, Function<Health, @Nullable String> problem) {
        return (request, responder) ->
                responder.respondAsync(node.readiness().health(health -> verdict(status, problem.apply(health))));
    }

    private HttpEndpoint beforeStop(Function<Health, Response> reader) {
        return (request, responder) -> responder.respondAsync(node.readiness().healthBeforeStop(reader));
    }

    /** Returns a response with code 200 if there is no problem, and otherwise with 503. */
    private Response verdict(String status, @Nullable String problem) {
        return problem == null
                ? Response.json(status(status, null))
                : Response.json(HttpResponseStatus.SERVICE_UNAVAILABLE, status("not " + status, problem));
    }

    private static Response stopBlockers(Health health) {
        List<SafeToStop.Verdict> nodes = new ArrayList<>();
        Availability availability = health.availability();
        if (availability != null) {
            for (Member member : availability.participants()) {
                String reason = health.stopBlocker(member.id());
                nodes.add(new SafeToStop.Verdict(member.name(), member.id().toString(), reason == null, reason));
            }
        }
        return Response.json(new SafeToStop(nodes));
    }

    private ObjectNode status(String status, @Nullable String reason) {
        ObjectNode body = ApiJson.object();
        body.put("status", status);
        body.put("node", node.configuration().name());
        if (reason != null) {
            body.put("reason", reason);
        }
        return body;
    }
}
