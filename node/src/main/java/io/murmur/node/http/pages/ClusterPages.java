package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.ClusterView;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.node.http.HttpAnswer;
import io.murmur.node.http.HttpRefusal;
import io.murmur.node.http.PageRequest;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The ring and the nodes: to be looked at, and to be changed. */
final class ClusterPages implements Pages {

    private final NodeView node;
    private final ClusterJson json;

    ClusterPages(NodeView node) {
        this.node = node;
        this.json = new ClusterJson(node.configuration(), node.self());
    }

    @Override
    public void addTo(Routes routes) {
        routes.get("/ring", (request, answer) -> answer.json(json.ring(node.ringOrRefusal())));
        routes.get("/ring/{key}", this::place, "cache");
        routes.get("/cluster", (request, answer) -> page(answer, json::cluster));
        routes.get("/gossip", (request, answer) -> page(answer, view -> json.gossip(view.endpoints())));
        routes.post("/ring/changes", this::change);
    }

    private void place(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        CacheSettings cache =
                RepairRequest.cache(node.caches(), Objects.requireNonNullElse(request.parameter("cache"), "default"));
        Key key = RepairPages.key(cache, request);
        Ring ring = node.ringOrRefusal();
        page(answer, view -> json.place(ring, view.endpoints(), key, cache.replicas()));
    }

    /** What the control loop knows is read there, and told of elsewhere. */
    private void page(HttpAnswer answer, Function<ClusterView, ObjectNode> page) {
        answer.when(node.engine()
                .look(view -> view)
                .thenApplyAsync(view -> Response.json(page.apply(view)), node.pageThread()));
    }

    private void change(PageRequest request, HttpAnswer answer) {
        answer.when(node.engine()
                .look(view -> {
                    try {
                        return change(view, request.text());
                    } catch (HttpRefusal e) {
                        return CompletableFuture.completedFuture(e.response());
                    }
                })
                .thenCompose(response -> response));
    }

    /** On the control loop. */
    private CompletableFuture<Response> change(ClusterView view, String said) throws HttpRefusal {
        Ring before = view.ring();
        if (before == null) {
            throw HttpRefusal.notYet("this node knows no ring yet; ask a member of the cluster");
        }
        RingChange change;
        try {
            change = ChangeRequest.read(said, view, before);
        } catch (ChangeRequest.Wrong e) {
            throw HttpRefusal.wrong(String.valueOf(e.getMessage()));
        }
        CompletableFuture<Response> response = new CompletableFuture<>();
        node.engine().change(change, (ring, refusal) -> {
            if (refusal != null) {
                response.complete(Response.error(HttpResponseStatus.CONFLICT, refusal));
            } else if (ring != null) {
                // In the words of the ring that knows whoever goes as well as whoever comes.
                Ring knowing = ring.member(change.subject()) == null ? before : ring;
                response.complete(Response.json(
                        HttpResponseStatus.ACCEPTED,
                        json.change(knowing, change).put("epoch", ring.epoch())));
            }
        });
        return response;
    }
}
