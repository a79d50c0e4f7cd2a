package io.murmur.cluster.message;

import io.murmur.model.Key;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import java.util.List;

/**
 * A batch of plain writes and Paxos proposals. Writes that the replica stores without conflict are acknowledged in
 * one or more {@link WritesStored} replies. The others get individual replies.
 *
 * @param epoch the epoch of the sender's ring
 * @param deadlineNanos the latest deadline among the writes
 * @param writes at most {@link PeerCalls#MAX_PARTS} writes, with {@linkplain PeerCalls#partId part ids} derived from
 *     {@code id}
 */
@Wire(37)
public record StoreWrites(long id, long epoch, long deadlineNanos, List<PeerRequest.Store> writes)
        implements PeerMessage, Message.Request {

    @Override
    public List<Key> orderingKeys() {
        return writes.stream().map(PeerRequest::key).toList();
    }
}
