package io.murmur.node.http.dashboard;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EngineShard;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.model.PrintableText;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.ResponseStream;
import io.murmur.node.http.Routes;
import io.murmur.node.http.endpoints.ClusterJson;
import io.murmur.node.http.endpoints.NodeView;
import io.murmur.node.http.endpoints.RepairJson;
import io.murmur.node.inspect.Diagnosis;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code /events}, the dashboard's server-sent events: the ring, then a state update every second. Samples the
 * node only while a client is connected. Confined to the HTTP event loop.
 */
public final class DashboardEventsEndpoint implements HttpEndpointGroup {

    public static final Duration TICK = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(DashboardEventsEndpoint.class);

    /** Maximum number of distinct failures to log. */
    private static final int MAX_LOGGED_FAILURES = 100;

    /** Delay before a disconnected browser reconnects. */
    private static final int RETRY_MILLIS = 1000;

    private final NodeView node;
    private final EventLoop loop;
    private final Duration tick;
    private final DashboardFeed feed;

    /** Streams that have the previous state and need only deltas. New streams get the full state first. */
    private final Set<ResponseStream> listeners = new LinkedHashSet<>();

    private final Set<ResponseStream> newListeners = new LinkedHashSet<>();
    /** Messages of the failures that were already logged. */
    private final Set<String> loggedFailures = new HashSet<>();

    private boolean isTicking;
    private @Nullable ObjectNode previousState;
    private long previousEpoch;

    /**
     * Creates the endpoint.
     *
     * @param loop the HTTP event loop
     * @param tick interval between updates
     */
    public DashboardEventsEndpoint(NodeView node, EventLoop loop, Duration tick) {
        this.node = node;
        this.loop = loop;
        this.tick = tick;
        this.feed = new DashboardFeed(
                new ClusterJson(node.configuration(), node.self()),
                new RepairJson(
                        node.self(), node.configuration().name(), node.engine().clock()),
                node.self(),
                node.caches());
    }

    @Override
    public void addTo(Routes routes) {
        routes.get("/events", this::listen);
    }

    private void listen(EndpointRequest request, HttpResponder responder) {
        ResponseStream stream = responder.stream("text/event-stream");
        stream.send("retry: " + RETRY_MILLIS + "\n\n");

        newListeners.add(stream);
        stream.onClose(() -> {
            listeners.remove(stream);
            newListeners.remove(stream);
        });
        if (!isTicking) {
            tick();
        }
    }

    /** Samples the node, broadcasts the state and schedules the next update. Stops when no client is connected. */
    private void tick() {
        isTicking = !listeners.isEmpty() || !newListeners.isEmpty();
        if (!isTicking) {
            previousState = null;
            return;
        }
        CompletableFuture.completedFuture(null)
                .thenCompose(ignored -> sample())
                .thenAcceptAsync(this::broadcast, loop)
                .whenCompleteAsync(
                        (ignored, failure) -> {
                            if (failure != null) {
                                failed(failure);
                            }
                            loop.schedule(this::tick, tick.toMillis(), TimeUnit.MILLISECONDS);
                        },
                        loop);
    }

    /** Logs each distinct failure once, because it may recur every second. */
    private void failed(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (loggedFailures.size() < MAX_LOGGED_FAILURES && loggedFailures.add(message)) {
            LOG.error("failed to update the dashboard; retrying every second", failure);
        }
    }

    private CompletableFuture<DashboardFeed.Snapshot> sample() {
        CompletableFuture<ClusterView> view = node.engine().queryCluster(seen -> seen);
        CompletableFuture<Diagnosis> diagnosis = view.thenCompose(node::diagnose);
        CompletableFuture<Map<String, CacheUsage>> usage = EngineShard.cacheUsage(node.shards());
        return EngineShard.queryAll(node.shards(), DashboardFeed.ShardSample::of)
                .thenCombine(
                        CompletableFuture.allOf(diagnosis, usage),
                        (shards, ignored) -> new DashboardFeed.Snapshot(
                                node.engine().clock().wallMillis(),
                                view.join(),
                                diagnosis.join(),
                                node.history().events(),
                                shards,
                                usage.join()));
    }

    private void broadcast(DashboardFeed.Snapshot snapshot) {
        Ring ring = snapshot.view().ring();
        ObjectNode state = feed.state(snapshot);
        long epoch = ring == null ? 0 : ring.epoch();
        boolean hasRingChanged = epoch != previousEpoch;
        String ringEvent =
                ring != null && (hasRingChanged || !newListeners.isEmpty()) ? event("ring", feed.ring(ring)) : "";
        String delta = (hasRingChanged ? ringEvent : "")
                + event("state", previousState == null ? state : feed.delta(previousState, state));
        // Iterate over a copy, because a send may close the stream and remove it from the set.
        List.copyOf(listeners).forEach(stream -> stream.send(delta));
        String all = ringEvent + event("state", state.deepCopy().put("full", true));
        List<ResponseStream> added = List.copyOf(newListeners);
        newListeners.clear();
        listeners.addAll(added);
        added.forEach(stream -> stream.send(all));
        previousState = state;
        previousEpoch = epoch;
    }

    private String event(String name, ObjectNode data) {
        // Compact JSON escapes newlines, so it fits on one data line.
        return "event: " + name + "\ndata: " + PrintableText.line(data.toString()) + "\n\n";
    }
}
