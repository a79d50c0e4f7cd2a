package io.murmur.protocol;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import org.jspecify.annotations.Nullable;

/**
 * The first message each way on a connection, and the last of a node that stops. What the first has always begun with never changes and
 * what is new comes behind it, left out where there is nothing to say, so that any two versions can tell each other apart.
 */
public sealed interface Handshake extends Message {

    @Override
    default long id() {
        return 0;
    }

    /**
     * Said by whoever opened the connection.
     *
     * @param protocol the newest protocol version it speaks
     * @param cluster the name of the cluster it means to talk to; empty from a client that takes any
     * @param node who it is when it is a node, null for a client
     * @param name for people: the node's name or what the client calls itself
     * @param credentials on what grounds a client wants to be let in, null when it has none; a node shows its certificate instead
     * @param claim what tells a node from a copy of it and from another cluster's, null for a client
     */
    record Hello(
            int protocol,
            String cluster,
            @Nullable NodeId node,
            String name,
            @Nullable Credentials credentials,
            @Nullable IdentityClaim claim)
            implements Handshake {

        public Hello {
            if (credentials != null && claim != null) {
                throw new IllegalArgumentException("credentials are a client's, and a claim is a node's");
            }
        }

        /** Of a client. */
        public Hello(
                int protocol, String cluster, @Nullable NodeId node, String name, @Nullable Credentials credentials) {
            this(protocol, cluster, node, name, credentials, null);
        }

        /** Without credentials. */
        public Hello(int protocol, String cluster, @Nullable NodeId node, String name) {
            this(protocol, cluster, node, name, null);
        }
    }

    /**
     * The connection is accepted.
     *
     * @param protocol the version spoken from here on
     * @param node who accepted
     * @param epoch the epoch of its ring, 0 when it has none yet
     * @param clusterId whose ring that is, null when it has none yet
     */
    record Welcome(
            int protocol,
            String cluster,
            NodeId node,
            String name,
            long epoch,
            @Nullable ClusterId clusterId) implements Handshake {}

    /**
     * The connection is refused and will be closed. Said later than at the beginning, it takes the welcome back. Whoever greeted says it too,
     * when it is welcomed by another cluster.
     *
     * @param reason for people; says what to do
     */
    record Rejected(String reason, Cause cause) implements Handshake {

        /** For whatever cause a program need not tell from others. */
        public Rejected(String reason) {
            this(reason, Cause.OTHER);
        }
    }

    /** Why a connection is refused, for programs. */
    enum Cause {
        OTHER,
        /** There were no credentials, or wrong ones: to come again with the same is of no use. */
        NOT_AUTHENTICATED,
        /** The two belong to different clusters. */
        OTHER_CLUSTER,
        /** Another process is the node that this one says it is: this one runs on a copy of its data folder and must stop. */
        COPIED_IDENTITY,
        /** Another process may be the node that this one says it is: it is being asked. */
        DOUBTED_IDENTITY
    }

    /**
     * Said by a node that is stopping to each client that it has let in: send no more. What has been sent is still served, and whoever has all
     * answers hangs up. If the node hung up first, it would cut off what is just then on its way to it, and nobody could tell whether it
     * had been done.
     */
    record Farewell() implements Handshake {}
}
