package io.murmur.cluster.message;

import io.murmur.protocol.Message;

/**
 * Reply of one shard of an owner to {@link CompareDigests}. Sets of reads are bits by their place in the request.
 *
 * @param same those that have found the expected digest, of a cell that is not {@linkplain PeerReply.Standing#UNSETTLED unsettled}
 * @param others those that get a reply of their own
 */
public record DigestsCompared(long id, long epoch, long same, long others) implements PeerMessage, Message.Reply {}
