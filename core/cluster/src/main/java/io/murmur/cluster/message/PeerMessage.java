package io.murmur.cluster.message;

import io.murmur.model.Limits;
import io.murmur.protocol.Message;

/** A message that only nodes send to each other. */
public sealed interface PeerMessage extends Message
        permits PeerRequest,
                PeerReply,
                StoreWrites,
                WritesStored,
                ForwardedOperation,
                ForwardedResult,
                CompareDigests,
                DigestsCompared,
                TransactionMessage,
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
}
