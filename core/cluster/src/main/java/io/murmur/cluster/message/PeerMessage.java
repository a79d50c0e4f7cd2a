package io.murmur.cluster.message;

import io.murmur.protocol.Message;

/** A message that only nodes send to each other. */
public sealed interface PeerMessage extends Message
        permits PeerRequest,
                PeerReply,
                StoreWrites,
                WritesStored,
                CompareDigests,
                DigestsCompared,
                TransactionMessage,
                SyncRequest,
                SyncReply,
                RingMessage,
                VersionMessage,
                GossipMessage,
                ClockMessage,
                TrackingMessage,
                PubSubMessage {}
