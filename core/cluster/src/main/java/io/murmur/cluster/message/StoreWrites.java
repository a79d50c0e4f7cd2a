package io.murmur.cluster.message;

import io.murmur.model.Key;
import io.murmur.protocol.Message;
import java.util.List;

/**
 * Request that carries many {@link PeerRequest.Write}s. Those that the owner holds as they were sent are answered together, by one {@link WritesStored} or by several. Any other
 * gets its usual reply.
 *
 * @param epoch of the sender's ring
 * @param deadlineNanos the last of its writes' deadlines
 * @param writes at most {@link PeerCalls#MAX_PARTS}, whose ids are {@linkplain PeerCalls#partId parts} of this one
 */
public record StoreWrites(long id, long epoch, long deadlineNanos, List<PeerRequest.Write> writes)
        implements PeerMessage, Message.Request {

    @Override
    public List<Key> orderingKeys() {
        return writes.stream().map(PeerRequest.Write::key).toList();
    }
}
