package io.murmur.node.net;

/**
 * A snapshot of a connection's state, for operators.
 *
 * @param name the name that the remote side sent in its handshake, or empty before that
 * @param address the remote address
 * @param ageMillis the age of the connection, or 0 if it is not connected
 * @param inFlight number of client requests awaiting a reply
 * @param waitingBytes bytes queued for sending
 * @param isWritable whether the connection is writable; reading is paused while it is not
 */
public record ConnectionSnapshot(
        Kind kind, String name, String address, long ageMillis, int inFlight, long waitingBytes, boolean isWritable) {

    /** The direction of a connection and the type of its remote side. */
    public enum Kind {
        /** Inbound from a client. */
        CLIENT,
        /** Inbound from another node. */
        FROM_NODE,
        /** Outbound to another node. */
        TO_NODE,
        /** Inbound, without a completed handshake. */
        UNIDENTIFIED
    }
}
