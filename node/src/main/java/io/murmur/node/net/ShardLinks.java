package io.murmur.node.net;

import com.google.common.collect.Lists;
import io.murmur.model.FutureLists;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Holds the outbound peer connections of all shards. A few shards share one set of connections, so that their messages
 * share packets and system calls. Each set runs on the event loop of its first shard.
 */
public final class ShardLinks {
    /** More shards would overload the event loop that encodes and writes their messages. */
    private static final int SHARDS_PER_SET = 4;

    private final List<LinkSet> sets = new ArrayList<>();

    /** One set of connections, which any thread may use. Messages leave in the order of the calls. */
    public static final class LinkSet implements Network {
        private final EventLoop loop;
        private final PeerLinks links;

        private LinkSet(EventLoop loop, PeerLinks links) {
            this.loop = loop;
            this.links = links;
        }

        /** Queues the message even on the set's own loop, so that one write follows the messages of all its shards. */
        @Override
        public void send(NodeId to, Message message) {
            loop.execute(() -> links.send(to, message));
        }

        public Liveness liveness() {
            return links;
        }
    }

    /**
     * Creates the sets, without connecting yet. Call it once, before any other method.
     *
     * @param loops the event loop of each shard
     * @param newLinks creates connections on an event loop, for a number of shards
     */
    public void create(List<EventLoop> loops, BiFunction<EventLoop, Integer, PeerLinks> newLinks) {
        for (List<EventLoop> sharing : Lists.partition(loops, SHARDS_PER_SET)) {
            sets.add(new LinkSet(sharing.getFirst(), newLinks.apply(sharing.getFirst(), sharing.size())));
        }
    }

    public LinkSet of(int shard) {
        return sets.get(shard / SHARDS_PER_SET);
    }

    /** Connects every shard to exactly these addresses. Thread-safe. */
    public void connectTo(Set<String> addresses) {
        sets.forEach(set -> set.loop.execute(() -> set.links.connectTo(addresses)));
    }

    /** Sends a message over the first shard's link, in the order of the calls. Thread-safe. */
    public void send(NodeId node, Message message) {
        sets.getFirst().send(node, message);
    }

    /** Returns whether the first shard is connected to a node, even one that is shutting down. Thread-safe. */
    public boolean isConnected(NodeId other) {
        return sets.getFirst().links.isConnected(other);
    }

    /** Returns the state of the connections of each set. */
    public CompletableFuture<List<List<ConnectionSnapshot>>> snapshot() {
        return FutureLists.allAsList(sets.stream()
                .map(set -> CompletableFuture.supplyAsync(set.links::snapshot, set.loop))
                .toList());
    }

    /** Returns the index of the shard whose event loop runs the set with this index. */
    public static int firstShardOf(int set) {
        return set * SHARDS_PER_SET;
    }

    /** Writes the messages that were sent before, and closes all connections. Blocks. */
    public void close() {
        for (LinkSet set : sets) {
            set.loop.submit(set.links::close).awaitUninterruptibly();
        }
    }
}
