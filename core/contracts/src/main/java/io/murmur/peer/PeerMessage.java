package io.murmur.peer;

import io.murmur.model.Limits;
import io.murmur.protocol.Message;

/** A message that only nodes send to each other. */
public sealed interface PeerMessage extends Message
        permits PeerRequest,
                PeerReply,
                RequestBatch,
                ReplyBatch,
                ForwardedOperation,
                ForwardedResult,
                TransactionMessage,
                LeaseMessage,
                SyncRequest,
                SyncReply,
                RingMessage,
                VersionMessage,
                GossipMessage,
                ClockMessage,
                ProgressMessage,
                FullCaches,
                InspectMessage,
                TrackingMessage,
                PubSubMessage {

    /** Maximum size of a frame body between nodes: the largest cell, and the rest of its batch, page or promise. */
    int MAX_BODY_BYTES = Limits.CELL_CEILING_BYTES + (8 << 20);

    /** Maximum number of requests or replies in a message. */
    int MAX_PARTS = 256;

    /**
     * A batch takes no further parts once it has about this size, in bytes. It thus stays a small message, which other
     * messages cannot overtake.
     */
    int FULL_BATCH_BYTES = 40 << 10;

    /** A request above this size, in bytes, is not batched, so that it does not delay other keys. */
    int MAX_PART_BYTES = 8 << 10;
}
