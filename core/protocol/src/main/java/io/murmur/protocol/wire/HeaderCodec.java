package io.murmur.protocol.wire;

import io.murmur.model.Clock;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes deadlines and write origins. Times are transmitted relative to the current time,
 * because monotonic clocks of different machines cannot be compared.
 */
public final class HeaderCodec {

    /** The maximum encoded timeout or age, about 35 minutes. Longer durations are clamped. */
    private static final int MAX_DURATION_MICROS = Integer.MAX_VALUE;

    private static final int ORIGIN = 1;
    private static final int ORIGIN_RETRY = 2;
    private static final int ORIGIN_SAME_VERSION = 4;
    private static final int ORIGIN_CLIENT_ID = 8;

    /** The codec for requests within other requests, whose times are ignored. Its clock is always 0. */
    static final HeaderCodec NESTED = new HeaderCodec(() -> 0L);

    private final LongSupplier nanos;

    HeaderCodec(Clock clock) {
        this(clock::monotonicNanos);
    }

    private HeaderCodec(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Returns a codec whose clock is frozen at the current time, so that a batch reads the clock only once. */
    public HeaderCodec now() {
        long now = nanos.getAsLong();
        return new HeaderCodec(() -> now);
    }

    /**
     * Writes the {@link IdempotencyKey} that identifies a write across retries. Omits its version if that equals the
     * cell's version.
     *
     * @param cell the version of the accompanying cell, or null
     */
    public void writeOrigin(WireWriter out, @Nullable IdempotencyKey origin, @Nullable Version cell) {
        if (origin == null) {
            out.writeByte(0);
            return;
        }
        boolean isFirst = origin.version().equals(cell);
        out.writeByte(ORIGIN
                | (origin.isRetry() ? ORIGIN_RETRY : 0)
                | (isFirst ? ORIGIN_SAME_VERSION : 0)
                | (origin.hasClientId() ? ORIGIN_CLIENT_ID : 0));
        if (!isFirst) {
            CellCodec.writeVersion(out, origin.version());
        }
        long ageMicros = (nanos.getAsLong() - origin.sinceNanos()) / 1000;
        out.writeCount(clamped(ageMicros), MAX_DURATION_MICROS);
        if (origin.hasClientId()) {
            out.writeLong(origin.clientId());
            out.writeVarint(origin.version().wallMillis() - origin.startMillis());
        }
    }

    public @Nullable IdempotencyKey readOrigin(WireReader in, @Nullable Version cell) {
        int flags = in.readByte();
        if (flags == 0) {
            return null;
        }
        boolean isFirst = (flags & ORIGIN_SAME_VERSION) != 0;
        if ((flags & ORIGIN) == 0
                || flags > (ORIGIN | ORIGIN_RETRY | ORIGIN_SAME_VERSION | ORIGIN_CLIENT_ID)
                || (isFirst && cell == null)) {
            throw new MalformedException("unknown kind of origin: " + flags);
        }
        Version version = isFirst && cell != null ? cell : CellCodec.readVersion(in);
        long sinceNanos = nanos.getAsLong() - in.readCount(MAX_DURATION_MICROS) * 1000L;
        boolean isRetry = (flags & ORIGIN_RETRY) != 0;
        if ((flags & ORIGIN_CLIENT_ID) == 0) {
            return new IdempotencyKey(version, sinceNanos, isRetry, 0);
        }
        long clientId = in.readLong();
        long startMillis = version.wallMillis() - in.readVarint();
        if (clientId == 0 || startMillis < 0 || startMillis > version.wallMillis()) {
            throw new MalformedException("invalid client id or start time in an origin");
        }
        return new IdempotencyKey(version, sinceNanos, isRetry, clientId, startMillis);
    }

    public void writeDeadline(WireWriter out, long deadlineNanos) {
        out.writeCount(clamped((deadlineNanos - nanos.getAsLong()) / 1000), MAX_DURATION_MICROS);
    }

    public long readDeadline(WireReader in) {
        return nanos.getAsLong() + in.readCount(MAX_DURATION_MICROS) * 1000L;
    }

    private static long clamped(long micros) {
        return Math.max(0, Math.min(micros, MAX_DURATION_MICROS));
    }
}
