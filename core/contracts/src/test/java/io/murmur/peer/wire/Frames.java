package io.murmur.peer.wire;

import io.murmur.protocol.wire.WireWriter;
import java.util.zip.CRC32C;

/** Wraps arbitrary bytes in a frame with a valid length and checksum. */
final class Frames {

    private Frames() {}

    static byte[] framed(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        WireWriter out = new WireWriter();
        out.writeInt(to - from);
        out.writeInt((int) crc.getValue());
        for (int i = from; i < to; i++) {
            out.writeByte(bytes[i]);
        }
        return out.toByteArray();
    }

    static byte[] framed(byte[] body) {
        return framed(body, 0, body.length);
    }
}
