package io.murmur.cluster.wire;

import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.Uptime;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes clock probes and {@link ChangeTimes}. */
final class ClockCodec {

    // The flags of a probe.
    private static final int HAS_CHANGED = 1;
    private static final int HAS_UPTIME = 2;

    private ClockCodec() {}

    static void writeProbe(WireWriter out, ClockMessage.Probe probe) {
        out.writeByte((probe.hasChanged() ? HAS_CHANGED : 0) | (probe.uptime() == null ? 0 : HAS_UPTIME));
        if (probe.uptime() != null) {
            PeerFormat.writeUptime(out, probe.uptime());
        }
    }

    @Wire.Reader
    static ClockMessage.Probe readProbe(WireReader in, long id) {
        int flags = in.readByte();
        if ((flags & ~(HAS_CHANGED | HAS_UPTIME)) != 0) {
            throw new MalformedException("unknown flags of a clock probe: " + flags);
        }
        return new ClockMessage.Probe(
                id, (flags & HAS_CHANGED) != 0, (flags & HAS_UPTIME) == 0 ? null : PeerFormat.readUptime(in));
    }

    /** Writes change times without their count, which follows from the rest of the message. */
    static void writeTimes(WireWriter out, @Nullable ChangeTimes times) {
        FieldCodec.writeBoolean(out, times != null);
        if (times != null) {
            PeerFormat.writeUptime(out, times.now());
            times.changedNanos().forEach(out::writeLong);
        }
    }

    /** Reads the change time of one cell. */
    @Wire.Reader
    static @Nullable ChangeTimes readOptionalTimes(WireReader in) {
        return readTimes(in, 1);
    }

    /** Reads a change time for each bit that is set in {@code matching}. */
    @Wire.Reader("times of matches")
    static @Nullable ChangeTimes readTimes(WireReader in, long matching) {
        if (!in.readBoolean()) {
            return null;
        }
        Uptime now = PeerFormat.readUptime(in);
        List<Long> changedNanos = new ArrayList<>(Long.bitCount(matching));
        for (long left = matching; left != 0; left &= left - 1) {
            changedNanos.add(in.readLong());
        }
        return new ChangeTimes(now, changedNanos);
    }
}
