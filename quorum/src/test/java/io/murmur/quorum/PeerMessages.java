package io.murmur.quorum;

import io.murmur.model.NodeId;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.Message;
import java.util.List;

/** Routes the messages between nodes that have one shard. */
final class PeerMessages {

    private PeerMessages() {}

    static void deliver(QuorumShard shard, PeerCalls calls, NodeId from, Message message) {
        switch (message) {
            case PeerRequest request -> shard.receive(from, List.of(request));
            case ForwardedOperation request -> shard.receive(from, request);
            case RequestBatch batch -> shard.receive(from, batch.requests());
            case TransactionMessage.Requests requests -> shard.receive(from, requests);
            case TransactionMessage.ChangeLocks change -> shard.receive(from, change);
            case TransactionMessage.Vote vote -> shard.voting().handle(from, vote);
            case TransactionMessage.Resolve outcome -> shard.voting().handle(from, outcome);
            case TransactionMessage.Query query -> shard.voting().handle(from, query);
            case TransactionMessage.Forget forget -> shard.voting().handle(forget);
            case LeaseMessage lease -> shard.receive(from, lease);
            case Message.Reply reply -> calls.receive(from, reply);
            default -> throw new AssertionError("unexpected message: " + message);
        }
    }
}
