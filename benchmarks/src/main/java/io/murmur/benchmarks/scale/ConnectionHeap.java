package io.murmur.benchmarks.scale;

import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.model.Clock;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.FrameDecoder;
import io.murmur.transport.SystemClock;
import java.io.IOException;
import java.util.List;

/**
 * Heap that a connection that says little has of Murmur's own: what reads frames, and what writes them. Netty's channel and the kernel's
 * socket come on top.
 *
 * @param opened at the side that opened it, where all connections of a loop share what they write with ({@code Connection})
 * @param accepted at the other side ({@code Server})
 */
record ConnectionHeap(long opened, long accepted) {

    static ConnectionHeap measure() throws IOException {
        Clock clock = new SystemClock();
        return new ConnectionHeap(
                LiveHeap.bytesOf(() -> new FrameDecoder(new PeerMessageCodec(clock), MessageCodec.MAX_BODY_BYTES)),
                LiveHeap.bytesOf(() -> List.of(
                        new FrameDecoder(new PeerMessageCodec(clock), MessageCodec.MAX_BODY_BYTES),
                        new PeerMessageCodec(clock),
                        new WireWriter())));
    }

    long of(Sockets sockets) {
        return sockets.opened() * opened + sockets.accepted() * accepted;
    }
}
