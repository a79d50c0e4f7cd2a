package io.murmur.peer;

import io.murmur.protocol.schema.Wire;

/** A message with which nodes detect that a data directory was rolled back. */
@Wire(95)
public record ProgressMessage(long id, Body body) implements PeerMessage {
    /** The content of the message. */
    public sealed interface Body {}

    /** Asks the receiver to remember the sender's progress. Has no reply. */
    @Wire(0)
    public record Update(NodeProgress progress) implements Body {}

    /** Asks for the sender's own progress, as the receiver remembers it. */
    @Wire(1)
    public record Query() implements Body {}

    /** Answers the query with the same id. The epoch is that of the sender's ring. */
    @Wire(2)
    public record Answer(long epoch, NodeProgress progress) implements Body {}

    /** Notifies the receiver that an operator accepts the loss of the data that it cannot rebuild. Has no reply. */
    @Wire(3)
    public record AcceptLoss() implements Body {}
}
