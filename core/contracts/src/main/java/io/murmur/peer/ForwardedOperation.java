package io.murmur.peer;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks a replica to run a put, delete or read through Paxos at SERIAL. The reply is a {@link ForwardedResult} or a
 * {@link PeerReply.Refused}.
 *
 * @param cell the value or tombstone to write, whose version is ignored; null for a read
 * @param origin the id of the write, with which the sender can safely run it again; null for a read
 */
@Wire(97)
public record ForwardedOperation(
        long id,
        long epoch,
        long deadlineNanos,
        Key key,
        @Nullable Cell cell,
        @Nullable IdempotencyKey origin) implements PeerMessage, Message.Request {
    @Override
    public List<Key> orderingKeys() {
        return List.of(key);
    }
}
