package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Throwables;
import io.murmur.model.Cell;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.ConsumerGroupState;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.protocol.feed.WriteBehindRetry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Renders a cache's consumer groups and the keys whose write-behind failed as JSON. */
final class ConsumerGroupsJson {

    private ConsumerGroupsJson() {}

    /**
     * Returns a JSON object with the consumer groups ({@code groups}) and the keys whose write-behind failed
     * ({@code setAside}). If they cannot be read, it contains only the error ({@code groupsError}). Only
     * clients that may read the cache see the names of groups and keys.
     */
    static CompletableFuture<ObjectNode> of(NodeView node, String cache, KeyNames keys) {
        return read(node, ConsumerStateEntry.groups(cache))
                .thenCompose(names -> groups(node, cache, names, keys.mayRead(cache)))
                .thenCombine(
                        read(node, ConsumerStateEntry.setAside(cache)),
                        (groups, setAside) -> json(groups, setAside, keys))
                .exceptionally(failure -> ApiJson.object()
                        .put("groupsError", Throwables.getRootCause(failure).getMessage()));
    }

    private static CompletableFuture<ArrayNode> groups(
            NodeView node, String cache, List<String> names, boolean areNamesVisible) {
        CompletableFuture<ArrayNode> lines = CompletableFuture.completedFuture(JsonNodeFactory.instance.arrayNode());
        for (String name : names) {
            lines = lines.thenCombine(
                    read(node, ConsumerStateEntry.group(cache, name)),
                    (all, group) -> all.add(line(
                            areNamesVisible ? name : null, group, node.clock().wallMillis())));
        }
        return lines;
    }

    private static ObjectNode line(@Nullable String name, ConsumerGroupState group, long nowMillis) {
        long consumedUntilMillis = group.caughtUpToMillis();
        return ApiJson.object()
                .put("name", name)
                .put("members", group.liveMembers(nowMillis).size())
                .put(
                        "lagSeconds",
                        consumedUntilMillis == 0
                                ? null
                                : (Double) (Math.max(0, nowMillis - consumedUntilMillis) / 1e3));
    }

    /**
     * Builds the JSON. Omits the write-behind error messages: database errors may quote values, and with security off
     * this endpoint requires no token.
     */
    private static ObjectNode json(ArrayNode groups, List<WriteBehindRetry> setAside, KeyNames keys) {
        ObjectNode json = ApiJson.object();
        json.set("groups", groups);
        ArrayNode lines = json.putArray("setAside");
        setAside.forEach(entry -> keys.write(lines.addObject(), entry.key()).put("attempts", entry.attempts()));
        return json;
    }

    private static <T> CompletableFuture<T> read(NodeView node, ConsumerStateEntry<T> entry) {
        return EndpointCalls.read(node, List.of(entry.key())).thenApply(results -> {
            if (results.getFirst() instanceof ClientReply.Failed failed) {
                throw new IllegalStateException(failed.failure().message());
            }
            Cell.Live cell = ((ClientReply.Value) results.getFirst()).cell();
            return entry.decode(cell == null ? null : cell.bytes());
        });
    }
}
