package io.murmur.cluster.wire;

import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.Uptime;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes {@link ChangeTimes}. */
final class ClockCodec {

    private ClockCodec() {}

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
