package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.node.http.AnswerStream;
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
 * Follower that sends a cache's changes as server-sent events (WHATWG HTML, section 9.2), as fast as they are read. Its position follows the changes before it as an event's id. When the cluster fails
 * a call the stream ends, and the reader goes on from that id at any node. On the HTTP loop.
 */
final class FeedEvents {

    private static final int KEYS_AT_ONCE = 128;
    private static final int CHARACTERS_AT_ONCE = 64 << 10;
    private static final long PAUSE_MILLIS = 50;
    /** Without changes the position is sent so often: an old one would have its reader start over. */
    private static final long IDLE_NANOS = Duration.ofSeconds(5).toNanos();

    private final NodeView node;
    private final String cache;
    private final AnswerStream stream;
    private ChangePosition position;
    private long sentNanos;

    FeedEvents(NodeView node, String cache, ChangePosition position, AnswerStream stream) {
        this.node = node;
        this.cache = cache;
        this.position = position;
        this.stream = stream;
        this.sentNanos = node.clock().monotonicNanos();
    }

    void ask() {
        if (stream.isOpen()) {
            when(
                    PageCalls.call(
                            node,
                            deadline -> position.request(
                                    0, 0, deadline, cache, KEYS_AT_ONCE, ClientRequest.GetChanges.ALL_SHARES)),
                    results -> take(position.take(results.getFirst())));
        }
    }

    /** Goes on unless all results are failures. */
    private void when(CompletableFuture<List<ClientReply.Result>> answer, Consumer<List<ClientReply.Result>> then) {
        answer.thenAccept(results -> {
                    if (results.stream().allMatch(ClientReply.Failed.class::isInstance)) {
                        end(((ClientReply.Failed) results.getFirst()).failure().message());
                    } else {
                        then.accept(results);
                    }
                })
                .whenComplete((ignored, failure) -> {
                    if (failure != null) {
                        end(String.valueOf(failure.getMessage()));
                    }
                });
    }

    private void end(String why) {
        stream.send(
                "event: failure\n"
                        + event(JsonNodeFactory.instance
                                .objectNode()
                                .put("error", why)
                                .toString()),
                stream::close);
    }

    private void take(ChangePosition.Step step) {
        boolean isDue =
                step.next().journal() != position.journal() || node.clock().monotonicNanos() - sentNanos > IDLE_NANOS;
        position = step.next();
        ChangePosition.Restart restart = step.restart();
        if (restart != null) {
            stream.send(event(ChangeJson.startedOver(restart)), () -> tell(List.of()));
        } else if (isDue || !step.keys().isEmpty()) {
            Map<Boolean, List<Key>> byValue =
                    step.keysOfEntries().stream().collect(Collectors.partitioningBy(step.values()::containsKey));
            List<Key> read = byValue.getOrDefault(true, List.of());
            send(
                    read.iterator(),
                    read.stream().map(step.values()::get).iterator(),
                    new ArrayList<>(byValue.getOrDefault(false, List.of())));
        } else {
            node.httpLoop().schedule(this::ask, position.isLookingThrough() ? 0 : PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Tells of these keys, and then of the position. */
    private void tell(List<Key> keys) {
        if (keys.isEmpty()) {
            sentNanos = node.clock().monotonicNanos();
            stream.send("id: " + position + "\n\n", this::ask);
        } else {
            when(PageCalls.read(node, keys), results -> send(keys.iterator(), results.iterator(), new ArrayList<>()));
        }
    }

    /** @param left keys that are still to be read, as when the answer had no room for their values */
    private void send(Iterator<Key> keys, Iterator<? extends ClientReply.Result> results, List<Key> left) {
        StringBuilder events = new StringBuilder();
        while (keys.hasNext() && events.length() < CHARACTERS_AT_ONCE) {
            Key key = keys.next();
            if (results.next() instanceof ClientReply.Value value) {
                events.append(event(line(key, value.cell())));
            } else {
                left.add(key);
            }
        }
        if (events.isEmpty()) {
            tell(left);
        } else {
            stream.send(events.toString(), () -> send(keys, results, left));
        }
    }

    private String line(Key key, Cell.@Nullable Live cell) {
        long leadMillis = node.engine().clock().leadMillis();
        return cell == null
                ? ChangeJson.removed(key.bytes())
                : ChangeJson.put(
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
