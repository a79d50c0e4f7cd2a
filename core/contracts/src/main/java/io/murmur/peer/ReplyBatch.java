package io.murmur.peer;

import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Carries the replies to some requests of a {@link RequestBatch}.
 *
 * @param id the id of one of the requests, which identifies their shard
 */
@Wire(38)
public record ReplyBatch(long id, long epoch, List<PeerReply> replies) implements PeerMessage, Message.Reply {

    private static final Comparator<PeerReply> BY_EPOCH = Comparator.comparingLong(PeerReply::epoch);

    /** Returns the message that carries these replies, which is the reply itself if there is only one. */
    public static Message.Reply of(List<PeerReply> replies) {
        PeerReply last = replies.getLast();
        return replies.size() == 1 ? last : new ReplyBatch(last.id(), highestEpoch(replies), replies);
    }

    /** Returns the epoch for a message with these replies, from which its receiver learns of a newer ring. */
    public static long highestEpoch(List<PeerReply> replies) {
        return Collections.max(replies, BY_EPOCH).epoch();
    }
}
