package io.murmur.cluster.message;

/** A message with which a node collects diagnostic data, such as the hot keys, from the other nodes. */
public sealed interface InspectMessage extends PeerMessage {

    /** Maximum size of a query's name, in bytes. */
    int MAX_NAME_BYTES = 64;

    /** Maximum size of one node's answer, in bytes. */
    int MAX_ANSWER_BYTES = 8 << 20;

    /** Maximum size of a reason, in bytes. A longer one is truncated. */
    int MAX_REASON_BYTES = 512;

    /** Asks for the receiver's answer to the query with this name. */
    record Query(long id, String name) implements InspectMessage {}

    /** Returns the answer as JSON. Readers ignore unknown properties, so an answer can grow without a new format. */
    @SuppressWarnings("ArrayRecordComponent")
    record Answer(long id, byte[] json) implements InspectMessage {}

    /** Reports why the receiver has no answer. */
    record Failed(long id, String reason) implements InspectMessage {}
}
