package io.murmur.protocol;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import org.jspecify.annotations.Nullable;

/**
 * The messages that open a connection or announce a graceful shutdown. Their leading fields never change and new fields
 * are optional and appended, so any two protocol versions can detect a mismatch.
 */
public sealed interface Handshake extends Message {

    @Override
    default long id() {
        return 0;
    }

    /**
     * The first message from the side that opened the connection.
     *
     * @param protocol the newest protocol version that the sender supports
     * @param cluster the expected cluster name, or empty if a client accepts any cluster
     * @param node the sender's node id, or null for a client
     * @param name the display name of the node or client
     * @param credentials a client's credentials, or null; nodes authenticate with certificates
     * @param claim distinguishes a node from its clones and from nodes of other clusters; null for a client
     */
    record Hello(
            int protocol,
            String cluster,
            @Nullable NodeId node,
            String name,
            @Nullable WireCredentials credentials,
            @Nullable IdentityClaim claim)
            implements Handshake {

        public Hello {
            if (credentials != null && claim != null) {
                throw new IllegalArgumentException("a Hello cannot have both credentials and an identity claim");
            }
        }

        /** Creates a client's Hello, which has no identity claim. */
        public Hello(
                int protocol,
                String cluster,
                @Nullable NodeId node,
                String name,
                @Nullable WireCredentials credentials) {
            this(protocol, cluster, node, name, credentials, null);
        }

        /** Creates a Hello without credentials or identity claim. */
        public Hello(int protocol, String cluster, @Nullable NodeId node, String name) {
            this(protocol, cluster, node, name, null);
        }
    }

    /**
     * Accepts a connection.
     *
     * @param protocol the protocol version used from now on
     * @param node the accepting node
     * @param epoch the epoch of the node's ring, or 0 if it has none yet
     * @param clusterId the node's cluster, or null if it has no ring yet
     */
    record Welcome(
            int protocol,
            String cluster,
            NodeId node,
            String name,
            long epoch,
            @Nullable ClusterId clusterId) implements Handshake {}

    /**
     * Rejects a connection before closing it, possibly after an earlier {@link Welcome}. The connecting side also sends
     * it if it has reached a different cluster.
     *
     * @param reason a human-readable explanation with the remedy
     */
    record Rejected(String reason, Cause cause) implements Handshake {

        /** Creates a rejection with {@link Cause#OTHER}. */
        public Rejected(String reason) {
            this(reason, Cause.OTHER);
        }
    }

    /** The machine-readable cause of a rejection. */
    enum Cause {
        OTHER,
        /** The credentials are missing or wrong, so retrying with the same ones will fail. */
        NOT_AUTHENTICATED,
        /** The two sides belong to different clusters. */
        OTHER_CLUSTER,
        /** Another process has this node id. The connecting process runs on a copied data directory and must stop. */
        COPIED_IDENTITY,
        /** Another process may have this node id, and is being probed. */
        DOUBTED_IDENTITY
    }

    /**
     * Asks a client to send no more requests because the node is stopping. The node completes the requests already
     * sent, and the client disconnects after the last reply. If the node disconnected first, the outcome of in-flight
     * requests would be unknown.
     */
    record GoAway() implements Handshake {}
}
