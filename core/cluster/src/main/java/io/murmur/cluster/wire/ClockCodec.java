package io.murmur.cluster.wire;

import io.murmur.cluster.message.ClockMessage;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Encodes and decodes {@link ClockMessage}s. */
final class ClockCodec {

    private static final int PROBE = 110;
    private static final int READING = 111;

    private ClockCodec() {}

    static boolean isType(int type) {
        return type == PROBE || type == READING;
    }

    static void write(WireWriter out, ClockMessage message) {
        if (message instanceof ClockMessage.Probe m) {
            out.writeByte(PROBE);
            out.writeLong(m.id());
            out.writeByte(m.hasChanged() ? 1 : 0);
        } else if (message instanceof ClockMessage.Reading m) {
            out.writeByte(READING);
            out.writeLong(m.id());
            out.writeLong(m.systemMillis());
            out.writeLong(m.offsetMillis());
            out.writeLong(m.highWaterMillis());
            out.writeByte(m.isSynchronized() ? 1 : 0);
        }
    }

    static ClockMessage read(int type, WireReader in) {
        long id = in.readLong();
        return type == PROBE
                ? new ClockMessage.Probe(id, in.readBoolean())
                : new ClockMessage.Reading(id, in.readLong(), in.readLong(), in.readLong(), in.readBoolean());
    }
}
