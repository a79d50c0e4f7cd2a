package io.murmur.protocol;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.protocol.schema.WireLimits.MAX_DETAIL_BYTES;
import static io.murmur.protocol.schema.WireLimits.MAX_NAME_BYTES;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Truncated;
import org.jspecify.annotations.Nullable;

/**
 * The messages that open a connection or announce a graceful shutdown. Their format never changes, so that any two
 * releases can negotiate a version or report a mismatch.
 */
public sealed interface Handshake extends Message {

    @Override
    default long id() {
        return 0;
    }

    /**
     * The first message from the side that opened the connection.
     *
     * @param versions the cluster versions that a node supports, or the protocol versions that a client supports
     * @param cluster the expected cluster name, or empty if a client accepts any cluster
     * @param node the sender's node id, or null for a client
     * @param name the display name of the node or client
     * @param credentials a client's credentials, or null; nodes authenticate with certificates
     * @param claim distinguishes a node from its clones and from nodes of other clusters; null for a client
     */
    @Wire(1)
    record Hello(
            VersionRange versions,
            @Max(MAX_NAME_BYTES) String cluster,
            @Nullable NodeId node,
            @Truncated(MAX_NAME_BYTES) String name,
            @Nullable WireCredentials credentials,
            @Nullable IdentityClaim claim)
            implements Handshake {

        public Hello {
            checkArgument(
                    credentials == null || claim == null, "a Hello cannot have both credentials and an identity claim");
        }

        /** Creates a Hello without credentials or identity claim. */
        public Hello(VersionRange versions, String cluster, @Nullable NodeId node, String name) {
            this(versions, cluster, node, name, null, null);
        }
    }

    /**
     * Accepts a connection.
     *
     * @param protocol the newest version that both sides support; a client uses it from now on, whereas nodes use the
     *     version of their ring
     * @param node the accepting node
     * @param epoch the epoch of the node's ring, or 0 if it has none yet
     * @param clusterId the node's cluster, or null if it has no ring yet
     */
    @Wire(2)
    record Welcome(
            @Max(Integer.MAX_VALUE) int protocol,
            @Max(MAX_NAME_BYTES) String cluster,
            NodeId node,
            @Truncated(MAX_NAME_BYTES) String name,
            long epoch,
            @As("trailing cluster id") @Nullable ClusterId clusterId)
            implements Handshake {}

    /**
     * Rejects a connection before closing it, possibly after an earlier {@link Welcome}. The connecting side also sends
     * it if it has reached a different cluster.
     *
     * @param reason a human-readable explanation with the remedy
     */
    @Wire(3)
    record Rejected(@Truncated(MAX_DETAIL_BYTES) String reason, Cause cause) implements Handshake {

        /** Creates a rejection with {@link Cause#OTHER}. */
        public Rejected(String reason) {
            this(reason, Cause.OTHER);
        }
    }

    /** The machine-readable cause of a rejection. The position is the wire code, so only append constants. */
    enum Cause {
        OTHER,
        /** The credentials are missing or wrong, so retrying with the same ones will fail. */
        NOT_AUTHENTICATED,
        /** The two sides belong to different clusters. */
        OTHER_CLUSTER,
        /** Another process has this node id. The connecting process runs on a copied data directory and must stop. */
        COPIED_IDENTITY,
        /** Another process may have this node id, and is being probed. */
        DOUBTED_IDENTITY,
        /** The connecting node does not support the cluster's version, which is newer, and must stop. */
        OUTDATED_BUILD
    }

    /**
     * Asks a client to send no more requests because the node is stopping. The node completes the requests already
     * sent, and the client disconnects after the last reply. If the node disconnected first, the outcome of in-flight
     * requests would be unknown.
     *
     * <p>A node sends it as the last message on a connection that it has replaced. The receiver then disconnects.
     */
    @Wire(4)
    record GoAway() implements Handshake {}
}
