package io.murmur.peer;

import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Truncated;

/** A message with which a node collects diagnostic data, such as the hot keys, from the other nodes. */
public sealed interface InspectMessage extends PeerMessage {

    /** Maximum size of a query's name, in bytes. */
    int MAX_NAME_BYTES = 64;

    /** Maximum size of one node's answer, in bytes. */
    int MAX_ANSWER_BYTES = 8 << 20;

    /** Maximum size of a reason, in bytes. A longer one is truncated. */
    int MAX_REASON_BYTES = 512;

    /** Asks for the receiver's answer to the query with this name. */
    @Wire(117)
    record Query(long id, @Max(MAX_NAME_BYTES) String name) implements InspectMessage {}

    /** Returns the answer as JSON. Readers ignore unknown properties, so an answer can grow without a new format. */
    @Wire(118)
    record Answer(long id, @Max(MAX_ANSWER_BYTES) byte[] json) implements InspectMessage {}

    /** Reports why the receiver has no answer. */
    @Wire(119)
    record Failed(long id, @Truncated(MAX_REASON_BYTES) String reason) implements InspectMessage {}
}
