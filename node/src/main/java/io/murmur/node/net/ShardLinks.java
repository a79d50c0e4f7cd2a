package io.murmur.node.net;

import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Links of a node's shards to the other nodes, each on its shard's thread. */
public final class ShardLinks {

    private final List<PeerLinks> links = new ArrayList<>();
    private final List<EventLoop> loops = new ArrayList<>();

    /** Adds those of the next shard; before any other method is called. */
    public void add(EventLoop loop, PeerLinks own) {
        loops.add(loop);
        links.add(own);
    }

    /** Has each shard's links lead to these addresses. From any thread. */
    public void connectTo(Set<String> addresses) {
        for (int index = 0; index < links.size(); index++) {
            PeerLinks own = links.get(index);
            loops.get(index).execute(() -> own.connectTo(addresses));
        }
    }

    /** Sends a message over the first shard's link, in the order of the calls. Thread-safe. */
    public void send(NodeId node, Message message) {
        loops.get(0).execute(() -> links.get(0).send(node, message));
    }

    /** Returns whether a connection of the first shard to another node stands, be it on its way out. On that shard's thread. */
    public boolean isConnected(NodeId other) {
        return links.get(0).isConnected(other);
    }

    /** Returns how the links of each shard stand, in the order of the shards. */
    public CompletableFuture<List<List<OpenConnection>>> seen() {
        List<CompletableFuture<List<OpenConnection>>> seen = new ArrayList<>();
        for (int index = 0; index < links.size(); index++) {
            seen.add(CompletableFuture.supplyAsync(links.get(index)::seen, loops.get(index)));
        }
        return CompletableFuture.allOf(seen.toArray(CompletableFuture<?>[]::new))
                .thenApply(ignored -> seen.stream().map(CompletableFuture::join).toList());
    }

    /** Closes all, and waits for that. */
    public void close() {
        for (int index = 0; index < links.size(); index++) {
            loops.get(index).submit(links.get(index)::close).awaitUninterruptibly();
        }
    }
}
