package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;

/** Measures encoded messages. */
public final class Frames {

    /** Gossip has no deadlines, so its encoding does not depend on the time. */
    private static final Clock STOPPED = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    private Frames() {}

    /** Returns the size of a message's frame in bytes, including the header. */
    public static int frameBytes(GossipMessage message) {
        MessageCodec codec = new PeerMessageCodec(STOPPED);
        WireWriter out = new WireWriter();
        codec.write(message, out);
        return out.size();
    }
}
