package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Throwables;
import io.murmur.model.Cell;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.FollowerEntry;
import io.murmur.protocol.feed.FollowerGroup;
import io.murmur.protocol.feed.SetAsideKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** JSON of a cache's groups of followers, and of the keys that could not be written behind. */
final class FollowersJson {

    private FollowersJson() {}

    /** Returns {@code groups} and {@code setAside}; or {@code followersUnknown}, which says why they could not be read. */
    static CompletableFuture<ObjectNode> of(NodeView node, String cache) {
        return read(node, FollowerEntry.groups(cache))
                .thenCompose(names -> groups(node, cache, names))
                .thenCombine(read(node, FollowerEntry.setAside(cache)), FollowersJson::page)
                .exceptionally(failure -> JsonNodeFactory.instance
                        .objectNode()
                        .put(
                                "followersUnknown",
                                Throwables.getRootCause(failure).getMessage()));
    }

    private static CompletableFuture<ArrayNode> groups(NodeView node, String cache, List<String> names) {
        CompletableFuture<ArrayNode> lines = CompletableFuture.completedFuture(JsonNodeFactory.instance.arrayNode());
        for (String name : names) {
            lines = lines.thenCombine(
                    read(node, FollowerEntry.group(cache, name)),
                    (all, group) -> all.add(line(name, group, node.clock().wallMillis())));
        }
        return lines;
    }

    private static ObjectNode line(String name, FollowerGroup group, long nowMillis) {
        long heard = group.heardUntilMillis();
        return JsonNodeFactory.instance
                .objectNode()
                .put("name", name)
                .put("members", group.living(nowMillis).size())
                .put("behindSeconds", heard == 0 ? null : (Double) (Math.max(0, nowMillis - heard) / 1e3));
    }

    /** Without the failures' texts: a database quotes values in them, and this page needs no token. */
    private static ObjectNode page(ArrayNode groups, List<SetAsideKey> keys) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        page.set("groups", groups);
        ArrayNode lines = page.putArray("setAside");
        keys.forEach(one -> lines.addObject()
                .put("key", new String(one.key().bytes(), StandardCharsets.UTF_8))
                .put("tries", one.tries()));
        return page;
    }

    private static <T> CompletableFuture<T> read(NodeView node, FollowerEntry<T> entry) {
        return PageCalls.read(node, List.of(entry.key())).thenApply(results -> {
            if (results.getFirst() instanceof ClientReply.Failed failed) {
                throw new IllegalStateException(failed.failure().message());
            }
            Cell.Live cell = ((ClientReply.Value) results.getFirst()).cell();
            return entry.decode(cell == null ? null : cell.value());
        });
    }
}
