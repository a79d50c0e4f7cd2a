package io.murmur.peer;

import io.murmur.model.Key;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;

/**
 * A message of the stream that carries publications from one node to another. The {@link #id} is chosen at random and
 * identifies the stream. An offset is the total {@link Publication#size} of all earlier publications of the stream,
 * including those that the sender has dropped, so the receiver can detect every loss. {@link Counts} and
 * {@link ResendCounts} belong to no stream.
 */
public sealed interface PubSubMessage extends PeerMessage {

    /** Shared by all messages of the stream, so that a small message cannot overtake a large one. */
    List<Key> ORDERING_KEYS = List.of(Key.of("publications", ""));

    /**
     * Carries one publication.
     *
     * @param acknowledged the offset of the last {@link Ack}; a receiver that does not know the stream yet starts there
     */
    @Wire(100)
    record Data(long id, long offset, long acknowledged, Publication publication) implements PubSubMessage {

        @Override
        public List<Key> orderingKeys() {
            return ORDERING_KEYS;
        }
    }

    /**
     * Reports the current end of the stream, and requests an {@link Ack}.
     *
     * @param acknowledged as in {@link Data}
     * @param isLast whether the sender is stopping and has nothing more to send
     */
    @Wire(101)
    record Heartbeat(long id, long offset, long acknowledged, boolean isLast) implements PubSubMessage {
        @Override
        public List<Key> orderingKeys() {
            return ORDERING_KEYS;
        }
    }

    /** Echoes a {@link Heartbeat} after the receiver has processed everything before it. */
    @Wire(102)
    record Ack(long id, long offset, boolean isLast) implements PubSubMessage {}

    /**
     * Reports changed numbers of the sender's subscribers.
     *
     * @param id one more than in the sender's previous such message
     * @param isFirst whether this and the following messages report all subscribers
     * @param isLast whether no further changes are waiting to be sent
     */
    @Wire(105)
    record Counts(
            long id,
            boolean isFirst,
            boolean isLast,
            @Size(1 << 16) List<Count> counts) implements PubSubMessage {
        @Override
        public List<Key> orderingKeys() {
            return ORDERING_KEYS;
        }
    }

    /**
     * The number of subscribers of a channel or pattern on one node.
     *
     * @param kind 0 for a channel, 1 for a pattern, and 2 for a shard channel
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Count(
            @Max(2) int kind,
            @Max(TopicMessage.MAX_CHANNEL_BYTES) byte[] name,
            @Max(1 << 24) int subscribers) {}

    /** Requests all {@link Counts}, after the one with this id has revealed a gap. */
    @Wire(106)
    record ResendCounts(long id) implements PubSubMessage {}
}
