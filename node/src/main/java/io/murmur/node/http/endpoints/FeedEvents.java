package io.murmur.node.http.endpoints;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.node.http.ResponseStream;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.ChangeEventJson;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Streams a cache's change feed as server-sent events (WHATWG HTML, section 9.2), with backpressure. The feed position
 * follows each batch as the event id. If a cluster request fails, the stream ends and the client can resume from that
 * id on any node. Confined to the HTTP event loop.
 */
final class FeedEvents {

    private static final int KEYS_PER_POLL = 128;
    private static final int CHARS_PER_CHUNK = 64 << 10;
    private static final long PAUSE_MILLIS = 50;
    /**
     * Interval for sending the position while idle. A stale position would force the client to restart from a snapshot.
     */
    private static final long IDLE_NANOS = Duration.ofSeconds(5).toNanos();

    private final NodeView node;
    private final String cache;
    private final ResponseStream stream;
    private ChangePosition position;
    private long sentNanos;

    FeedEvents(NodeView node, String cache, ChangePosition position, ResponseStream stream) {
        this.node = node;
        this.cache = cache;
        this.position = position;
        this.stream = stream;
        this.sentNanos = node.clock().monotonicNanos();
    }

    void poll() {
        if (stream.isOpen()) {
            onResults(
                    EndpointCalls.call(
                            node,
                            deadline -> position.request(
                                    0, 0, deadline, cache, KEYS_PER_POLL, ClientRequest.GetChanges.ALL_SHARES)),
                    results -> handleStep(position.advance(results.getFirst())));
        }
    }

    /** Passes the results to the callback, or ends the stream if all of them are failures. */
    private void onResults(
            CompletableFuture<List<ClientReply.Result>> reply, Consumer<List<ClientReply.Result>> callback) {
        reply.thenAccept(results -> {
                    if (results.stream().allMatch(ClientReply.Failed.class::isInstance)) {
                        end(((ClientReply.Failed) results.getFirst()).failure().message());
                    } else {
                        callback.accept(results);
                    }
                })
                .whenComplete((ignored, failure) -> {
                    if (failure != null) {
                        end(String.valueOf(failure.getMessage()));
                    }
                });
    }

    private void end(String reason) {
        stream.send(
                "event: failure\n" + event(ApiJson.object().put("error", reason).toString()), stream::close);
    }

    private void handleStep(ChangePosition.PollResult step) {
        boolean isDue =
                step.next().journal() != position.journal() || node.clock().monotonicNanos() - sentNanos > IDLE_NANOS;
        position = step.next();
        ChangePosition.Restart restart = step.restart();
        if (restart != null) {
            stream.send(event(ChangeEventJson.startedOver(restart)), () -> readAndSend(List.of()));
        } else if (isDue || !step.keys().isEmpty()) {
            Map<Boolean, List<Key>> byValue =
                    step.entryKeys().stream().collect(Collectors.partitioningBy(step.values()::containsKey));
            List<Key> read = byValue.getOrDefault(true, List.of());
            send(
                    read.iterator(),
                    read.stream().map(step.values()::get).iterator(),
                    new ArrayList<>(byValue.getOrDefault(false, List.of())));
        } else {
            node.httpLoop().schedule(this::poll, position.isScanning() ? 0 : PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Reads these keys and sends their events, followed by the position. */
    private void readAndSend(List<Key> keys) {
        if (keys.isEmpty()) {
            sentNanos = node.clock().monotonicNanos();
            stream.send("id: " + position + "\n\n", this::poll);
        } else {
            onResults(
                    EndpointCalls.read(node, keys),
                    results -> send(keys.iterator(), results.iterator(), new ArrayList<>()));
        }
    }

    /**
     * Sends events for the results, in chunks.
     *
     * @param unreadKeys collects the keys that must be read again, for example because their values did not fit in the
     *     reply
     */
    private void send(Iterator<Key> keys, Iterator<? extends ClientReply.Result> results, List<Key> unreadKeys) {
        StringBuilder events = new StringBuilder();
        while (keys.hasNext() && events.length() < CHARS_PER_CHUNK) {
            Key key = keys.next();
            if (results.next() instanceof ClientReply.Value value) {
                events.append(event(line(key, value.cell())));
            } else {
                unreadKeys.add(key);
            }
        }
        if (events.isEmpty()) {
            readAndSend(unreadKeys);
        } else {
            stream.send(events.toString(), () -> send(keys, results, unreadKeys));
        }
    }

    private String line(Key key, Cell.@Nullable Live cell) {
        long leadMillis = node.engine().clock().leadMillis();
        return cell == null
                ? ChangeEventJson.removed(key.bytes())
                : ChangeEventJson.put(
                        key.bytes(),
                        cell.value(),
                        Instant.ofEpochMilli(cell.version().wallMillis() - leadMillis),
                        Optional.of(cell.expiresAtMillis())
                                .filter(millis -> millis != Cell.NEVER)
                                .map(millis -> Instant.ofEpochMilli(millis - leadMillis)));
    }

    private static String event(String line) {
        return "data: " + line + "\n\n";
    }
}
