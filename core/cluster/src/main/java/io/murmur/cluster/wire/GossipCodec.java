package io.murmur.cluster.wire;

import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;

/** Computes encoded sizes, so that gossip can stay within a size limit. */
public final class GossipCodec {
    private static final int NODE_BYTES = 16;

    private GossipCodec() {}

    /** Returns the size of a message's frame in bytes, including the header. */
    public static int frameBytes(GossipMessage message) {
        WireWriter out = new WireWriter();
        PeerFormat.writeGossipMessage(out, message);
        return MessageCodec.HEADER_BYTES + out.size();
    }

    /** Returns the encoded size of a digest in bytes. */
    public static int digestBytes(EndpointDigest digest) {
        return NODE_BYTES
                + WireWriter.varintBytes(digest.generation())
                + WireWriter.varintBytes(digest.heartbeat())
                + WireWriter.varintBytes(digest.version())
                + WireWriter.varintBytes(digest.ringEpoch());
    }

    /** Returns the encoded size of a request for one node's state, in bytes. */
    public static int requestBytes() {
        return NODE_BYTES;
    }

    /** Returns the encoded size of a node's state in bytes. */
    public static int stateBytes(EndpointState state) {
        WireWriter out = new WireWriter();
        PeerFormat.writeEndpointState(out, state);
        return out.size();
    }
}
