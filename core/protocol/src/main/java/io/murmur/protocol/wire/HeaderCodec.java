package io.murmur.protocol.wire;

import io.murmur.model.Clock;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Codec of what requests and replies begin with, and of when a write began. The clock turns deadlines into what is left of them and back, since no
 * deadline means anything on another machine.
 */
public final class HeaderCodec {

    /** The longest budget, about 35 minutes; a deadline further away travels as this. */
    private static final int MAX_BUDGET_MICROS = Integer.MAX_VALUE;

    private static final int ORIGIN = 1;
    private static final int ORIGIN_AGAIN = 2;
    private static final int ORIGIN_OF_CELL = 4;

    private final LongSupplier nanos;

    HeaderCodec(Clock clock) {
        this(clock::monotonicNanos);
    }

    private HeaderCodec(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Returns a codec for which it stays the present moment: the clock is read once for all requests in a message. */
    public HeaderCodec now() {
        long now = nanos.getAsLong();
        return new HeaderCodec(() -> now);
    }

    /**
     * Writes where a write began, in few bytes when its cell still has its first version.
     *
     * @param cell the version of the cell that it goes with, or null
     */
    public void writeOrigin(WireWriter out, @Nullable Origin origin, @Nullable Version cell) {
        if (origin == null) {
            out.writeByte(0);
            return;
        }
        boolean isFirst = origin.version().equals(cell);
        out.writeByte(ORIGIN | (origin.again() ? ORIGIN_AGAIN : 0) | (isFirst ? ORIGIN_OF_CELL : 0));
        if (!isFirst) {
            CellCodec.writeVersion(out, origin.version());
        }
        long ageMicros = (nanos.getAsLong() - origin.sinceNanos()) / 1000;
        out.writeCount(clamped(ageMicros), MAX_BUDGET_MICROS);
    }

    public @Nullable Origin readOrigin(WireReader in, @Nullable Version cell) {
        int flags = in.readByte();
        if (flags == 0) {
            return null;
        }
        boolean isFirst = (flags & ORIGIN_OF_CELL) != 0;
        if ((flags & ORIGIN) == 0 || flags > (ORIGIN | ORIGIN_AGAIN | ORIGIN_OF_CELL) || (isFirst && cell == null)) {
            throw new MalformedException("unknown kind of origin: " + flags);
        }
        Version version = isFirst && cell != null ? cell : CellCodec.readVersion(in);
        long sinceNanos = nanos.getAsLong() - in.readCount(MAX_BUDGET_MICROS) * 1000L;
        return new Origin(version, sinceNanos, (flags & ORIGIN_AGAIN) != 0);
    }

    public void writeRequest(WireWriter out, int type, Message.Request request) {
        out.writeByte(type);
        out.writeLong(request.id());
        out.writeVarint(request.epoch());
        long budgetMicros = (request.deadlineNanos() - nanos.getAsLong()) / 1000;
        out.writeCount(clamped(budgetMicros), MAX_BUDGET_MICROS);
    }

    public static void writeReply(WireWriter out, int type, Message.Reply reply) {
        out.writeByte(type);
        out.writeLong(reply.id());
        out.writeVarint(reply.epoch());
    }

    public long readDeadline(WireReader in) {
        return nanos.getAsLong() + in.readCount(MAX_BUDGET_MICROS) * 1000L;
    }

    public Origin readOperation(WireReader in) {
        Origin operation = readOrigin(in, null);
        if (operation == null) {
            throw new MalformedException("an operation without a name");
        }
        return operation;
    }

    private static long clamped(long micros) {
        return Math.max(0, Math.min(micros, MAX_BUDGET_MICROS));
    }
}
