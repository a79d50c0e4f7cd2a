package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.HttpAnswer;
import io.murmur.node.http.PageRequest;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.Nullable;

/** Pages that say whether the process lives, and whether clients may come: for whoever restarts it, and for whoever sends them. */
final class HealthPages implements Pages {

    private final NodeView node;

    HealthPages(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        // Orchestrators add 'verbose' out of habit.
        routes.getByAnybody("/health/live", (request, answer) -> answer.json(status("live", null)), "verbose");
        routes.getByAnybody("/health/ready", this::ready, "verbose");
    }

    private void ready(PageRequest request, HttpAnswer answer) {
        answer.when(node.readiness()
                .lacking()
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
