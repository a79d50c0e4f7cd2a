package io.murmur.node.http.pages;

import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;

/** Pages that Prometheus scrapes. */
final class MetricsPages implements Pages {

    private final Metrics metrics;

    MetricsPages(NodeView node) {
        this.metrics = new Metrics(node);
    }

    @Override
    public void addTo(Routes routes) {
        routes.get(
                "/metrics",
                (request, answer) -> answer.when(
                        metrics.text().thenApply(text -> Response.text(PrometheusText.CONTENT_TYPE, text))));
    }
}
