package io.murmur.node.pubsub;

import io.murmur.model.ring.Ring;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reports how well this node exchanges pub/sub messages with the others. Thread-safe and non-blocking. */
public interface TopicBackend {

    /** Returns the current ring, or null if there is none yet. */
    @Nullable
    Ring ring();

    /** Returns whether this node is in the ring. Otherwise the others send it no messages. */
    boolean isParticipant();

    /** Returns whether a node that has just started or joined may not exchange messages with this one yet. */
    boolean isAwaitingPeers();

    /** Returns whether more than half of all nodes are silent. */
    boolean isCutOff();

    /** Returns a future that completes when publishers may send more. */
    CompletableFuture<?> capacity();
}
