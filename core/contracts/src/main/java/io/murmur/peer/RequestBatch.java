package io.murmur.peer;

import io.murmur.model.Key;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import java.util.List;

/**
 * Carries several requests of one shard to one replica. Each request means the same as in a message of its own. The id,
 * epoch and deadline are those of the first request.
 *
 * @param requests 1 to {@link #MAX_PARTS} requests, in the order in which the replica serves them
 */
@Wire(37)
public record RequestBatch(long id, List<PeerRequest> requests) implements PeerMessage, Message.Request {

    /** Returns the message that carries these requests, which is the request itself if there is only one. */
    public static PeerMessage of(List<PeerRequest> requests) {
        return requests.size() == 1
                ? requests.get(0)
                : new RequestBatch(requests.get(0).id(), List.copyOf(requests));
    }

    @Override
    public long epoch() {
        return requests.get(0).epoch();
    }

    @Override
    public long deadlineNanos() {
        return requests.get(0).deadlineNanos();
    }

    @Override
    public List<Key> orderingKeys() {
        return requests.stream().map(PeerRequest::key).toList();
    }
}
