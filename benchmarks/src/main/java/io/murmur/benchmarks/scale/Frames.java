package io.murmur.benchmarks.scale;

import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.SystemClock;

/** Messages in bytes: whole frames, as the codec writes them, and nothing of TCP or TLS. */
final class Frames {

    private static final MessageCodec CODEC = new PeerMessageCodec(new SystemClock());

    private Frames() {}

    static int bytes(Message message) {
        WireWriter out = new WireWriter();
        CODEC.write(message, out);
        return out.size();
    }
}
