package io.murmur.quorum.transaction;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.SetMultimap;
import io.murmur.model.NodeId;
import io.murmur.peer.SyncReply.Shard;

/** Records which shards of which nodes have given a reply about some partitions. */
final class ShardReplies {

    private final SetMultimap<NodeId, Shard> replies = HashMultimap.create();

    void add(NodeId node, Shard shard) {
        replies.put(node, shard);
    }

    boolean has(NodeId node, int partition) {
        return Iterables.any(replies.get(node), shard -> shard.has(partition));
    }
}
