package io.murmur.quorum.replica;

import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Collects a replica's replies to one batch of requests. Sends them with the last reply or at the end of the current
 * task, so that no reply waits for a slower one. Confined to the shard's thread.
 */
class BatchServer implements Consumer<PeerReply> {

    private final QuorumEnvironment environment;
    private final NodeId coordinator;
    private List<PeerReply> replies = List.of();
    private int outstanding;
    private long bytes;

    BatchServer(QuorumEnvironment environment, NodeId coordinator, int requests) {
        this.environment = environment;
        this.coordinator = coordinator;
        this.outstanding = requests;
    }

    /** Returns the message that carries these replies, of which there is at least one. */
    Message wrap(List<PeerReply> parts) {
        return ReplyBatch.of(parts);
    }

    /**
     * Returns the size, in bytes, at which the collected replies are sent. A reply larger than a fifth of this size is
     * sent alone.
     */
    int fullBytes() {
        return PeerMessage.FULL_BATCH_BYTES;
    }

    @Override
    public final void accept(PeerReply reply) {
        Invariants.checkNotNegative(--outstanding, "unanswered requests in a batch");
        long replyBytes = WireBytes.of(reply);
        if (replyBytes > fullBytes() / 5 || (outstanding == 0 && replies.isEmpty())) {
            environment.network().send(coordinator, wrap(List.of(reply)));
            return;
        }
        if (replies.isEmpty()) {
            replies = new ArrayList<>(outstanding + 1);
            environment.timers().afterCurrentTask(this::flush);
        }
        replies.add(reply);
        bytes += replyBytes;
        if (outstanding == 0 || bytes >= fullBytes()) {
            flush();
        }
    }

    private void flush() {
        if (!replies.isEmpty()) {
            environment.network().send(coordinator, wrap(replies));
            replies = List.of();
            bytes = 0;
        }
    }
}
