package io.murmur.peer.wire;

import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointState;
import io.murmur.protocol.wire.WireWriter;

/** Computes encoded sizes, so that gossip can stay within a size limit. */
public final class GossipCodec {
    private static final int NODE_BYTES = 16;

    private GossipCodec() {}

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
