package io.murmur.cluster.message;

import io.murmur.protocol.Message;

/**
 * The reply of one replica shard to {@link CompareDigests}. Bit {@code i} of each mask refers to read {@code i} of the
 * request.
 *
 * @param matching the reads that found the expected digest in a cell that is not
 *     {@linkplain PeerReply.SettledState#UNSETTLED unsettled}
 * @param others the reads that get individual replies
 */
public record DigestsCompared(long id, long epoch, long matching, long others) implements PeerMessage, Message.Reply {}
