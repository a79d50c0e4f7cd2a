package io.murmur.cluster.message;

import io.murmur.protocol.Message;

/**
 * Reply to {@link StoreWrites} that stands for many {@link PeerReply.WriteReply}s, none of which names a greater version.
 *
 * @param stored a bit for each of those writes, by the {@linkplain PeerCalls#partOf part} that its id is
 */
public record WritesStored(long id, long epoch, long stored) implements PeerMessage, Message.Reply {

    /** Returns the reply that the bit of a part stands for. */
    public PeerReply.WriteReply replyTo(int part) {
        return new PeerReply.WriteReply(PeerCalls.partId(id, part), epoch, null);
    }
}
