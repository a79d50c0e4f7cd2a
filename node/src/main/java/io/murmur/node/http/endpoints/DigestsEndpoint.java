package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.api.ApiJson;
import io.murmur.peer.SyncReply.SlotDigest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /anti-entropy/digests}: a digest of each locally owned partition, covering the caches that use the
 * ring's replication factor. Equal digests show that replicas are in sync, without reading any key through a client.
 */
public final class DigestsEndpoint {

    private final NodeView node;
    private @Nullable CompletableFuture<ObjectNode> inProgress;

    public DigestsEndpoint(NodeView node) {
        this.node = node;
    }

    /** Computes the response. Concurrent requests share one computation. Always call from the same thread. */
    CompletableFuture<ObjectNode> json(Ring ring) {
        CompletableFuture<ObjectNode> current = inProgress;
        if (current == null || current.isDone()) {
            current = digests(node, ring).thenApplyAsync(found -> of(ring, found), node.httpWorker());
            inProgress = current;
        }
        return current;
    }

    /** Returns the digests by partition. Completes on the event loop of the last shard to finish. */
    public static CompletableFuture<Map<Integer, SlotDigest>> digests(NodeView node, Ring ring) {
        List<CompletableFuture<Map<Integer, SlotDigest>>> found =
                node.shards().stream().map(shard -> digests(node, ring, shard)).toList();
        return CompletableFuture.allOf(found.toArray(new CompletableFuture<?>[0]))
                .thenApply(ignored -> {
                    Map<Integer, SlotDigest> all = new TreeMap<>();
                    found.forEach(shardDigests -> all.putAll(shardDigests.join()));
                    return all;
                });
    }

    private static CompletableFuture<Map<Integer, SlotDigest>> digests(NodeView node, Ring ring, EngineShard shard) {
        int shards = node.shards().size();
        List<Integer> owned = IntStream.range(0, ring.partitions())
                .filter(partition -> partition % shards == shard.index())
                .filter(partition -> ring.isOwner(node.self(), partition, ring.replicas()))
                .boxed()
                .toList();
        return shard.query(here -> {
                    CompletableFuture<Map<Integer, SlotDigest>> found = new CompletableFuture<>();
                    here.sync().digests(owned, found::complete);
                    return found;
                })
                .thenCompose(found -> found);
    }

    private static ObjectNode of(Ring ring, Map<Integer, SlotDigest> found) {
        ObjectNode json = ApiJson.object();
        json.put("epoch", ring.epoch());
        ObjectNode digests = json.putObject("digests");
        found.forEach((partition, digest) ->
                digests.put(String.valueOf(partition), Long.toHexString(digest.sum()) + " of " + digest.entries()));
        return json;
    }
}
