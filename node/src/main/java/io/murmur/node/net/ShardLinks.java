package io.murmur.node.net;

import io.murmur.model.FutureLists;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Holds the outbound peer connections of all shards, and accesses each set on its shard's event loop. */
public final class ShardLinks {

    private final List<PeerLinks> links = new ArrayList<>();
    private final List<EventLoop> loops = new ArrayList<>();

    /** Adds the connections of the next shard. Add all shards before calling any other method. */
    public void add(EventLoop loop, PeerLinks peerLinks) {
        loops.add(loop);
        links.add(peerLinks);
    }

    /** Connects every shard to exactly these addresses. Thread-safe. */
    public void connectTo(Set<String> addresses) {
        for (int index = 0; index < links.size(); index++) {
            PeerLinks peerLinks = links.get(index);
            loops.get(index).execute(() -> peerLinks.connectTo(addresses));
        }
    }

    /** Sends a message over the first shard's link, in the order of the calls. Thread-safe. */
    public void send(NodeId node, Message message) {
        loops.get(0).execute(() -> links.get(0).send(node, message));
    }

    /**
     * Returns whether the first shard is connected to a node, even one that is shutting down. Call it on that shard's
     * event loop.
     */
    public boolean isConnected(NodeId other) {
        return links.get(0).isConnected(other);
    }

    /** Returns the state of each shard's connections, in shard order. */
    public CompletableFuture<List<List<ConnectionSnapshot>>> snapshot() {
        List<CompletableFuture<List<ConnectionSnapshot>>> snapshot = new ArrayList<>();
        for (int index = 0; index < links.size(); index++) {
            snapshot.add(CompletableFuture.supplyAsync(links.get(index)::snapshot, loops.get(index)));
        }
        return FutureLists.allAsList(snapshot);
    }

    /** Closes all connections. Blocks. */
    public void close() {
        for (int index = 0; index < links.size(); index++) {
            loops.get(index).submit(links.get(index)::close).awaitUninterruptibly();
        }
    }
}
