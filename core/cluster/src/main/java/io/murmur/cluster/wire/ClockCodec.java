package io.murmur.cluster.wire;

import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.Uptime;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/** Encodes and decodes {@link ClockMessage}s and {@link ChangeTimes}. */
final class ClockCodec {

    private static final int PROBE = 110;
    private static final int READING = 111;

    // The flags of a probe.
    private static final int HAS_CHANGED = 1;
    private static final int HAS_UPTIME = 2;

    private ClockCodec() {}

    static boolean isType(int type) {
        return type == PROBE || type == READING;
    }

    static void write(WireWriter out, ClockMessage message) {
        if (message instanceof ClockMessage.Probe m) {
            out.writeByte(PROBE);
            out.writeLong(m.id());
            out.writeByte((m.hasChanged() ? HAS_CHANGED : 0) | (m.uptime() == null ? 0 : HAS_UPTIME));
            if (m.uptime() != null) {
                writeUptime(out, m.uptime());
            }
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
                ? readProbe(id, in)
                : new ClockMessage.Reading(id, in.readLong(), in.readLong(), in.readLong(), in.readBoolean());
    }

    private static ClockMessage readProbe(long id, WireReader in) {
        int flags = in.readByte();
        if ((flags & ~(HAS_CHANGED | HAS_UPTIME)) != 0) {
            throw new MalformedException("unknown flags of a clock probe: " + flags);
        }
        return new ClockMessage.Probe(
                id, (flags & HAS_CHANGED) != 0, (flags & HAS_UPTIME) == 0 ? null : readUptime(in));
    }

    private static void writeUptime(WireWriter out, Uptime uptime) {
        out.writeLong(uptime.process());
        out.writeLong(uptime.nanos());
    }

    private static Uptime readUptime(WireReader in) {
        return new Uptime(in.readLong(), in.readLong());
    }

    /** Writes change times without their count, which follows from the rest of the message. */
    static void writeTimes(WireWriter out, ChangeTimes times) {
        writeUptime(out, times.now());
        times.changedNanos().forEach(out::writeLong);
    }

    static ChangeTimes readTimes(WireReader in, int count) {
        Uptime now = readUptime(in);
        List<Long> changedNanos = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            changedNanos.add(in.readLong());
        }
        return new ChangeTimes(now, changedNanos);
    }
}
