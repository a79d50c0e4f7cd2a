package io.murmur.cluster.message;

import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Fixed;

/**
 * Acknowledges several writes of a {@link StoreWrites} batch. Equivalent to one {@link PeerReply.WriteReply} without a
 * superseding version for each, which for a proposal means that it was accepted.
 *
 * @param stored a bit mask of the acknowledged writes, indexed by {@linkplain PeerCalls#partOf part}
 */
@Wire(38)
public record WritesStored(long id, long epoch, @Fixed long stored) implements PeerMessage, Message.Reply {

    /** Returns the equivalent individual reply for one write of the batch. */
    public PeerReply.WriteReply replyTo(int part) {
        return new PeerReply.WriteReply(PeerCalls.partId(id, part), epoch, null);
    }
}
