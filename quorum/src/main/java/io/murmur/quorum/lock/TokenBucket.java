package io.murmur.quorum.lock;

import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a rate limiter. An instance applies one operation, as a pure function of the record and the time.
 *
 * <p>A coordinator refills the bucket only for time that it has measured on its own monotonic clock. It assumes that
 * the permits granted by other coordinators in that time were taken at the end, so the computed level is never above
 * the level of an ideal bucket. The level is negative while callers wait for permits that they have reserved.
 */
final class TokenBucket {
    /** How long a full bucket is kept. Only a larger jump of the cluster time refills a bucket early. */
    static final Duration RETENTION = Duration.ofDays(1);

    private static final byte FORMAT = 1;

    /**
     * The level that one coordinator last computed.
     *
     * @param takenSince the permits that other coordinators have granted since then
     */
    private record Reading(long clock, long nanos, double level, long takenSince) {}

    private final CoordinatorTime now;

    /** One reading per clock, newest first. */
    private final List<Reading> readings = new ArrayList<>();

    private int limit;
    private long periodNanos;

    /** Decodes a record, which is null if the key is absent. */
    TokenBucket(byte @Nullable [] stored, CoordinatorTime now) {
        this.now = now;
        if (stored != null) {
            WireReader in = new WireReader(stored, 1, stored.length);
            limit = in.readInt();
            periodNanos = in.readVarint();
            while (in.remaining() > 0) {
                readings.add(new Reading(
                        in.readLong(), in.readLong(), Double.longBitsToDouble(in.readLong()), in.readVarint()));
            }
        }
    }

    Update<PermitOutcome> take(TakePermits request) {
        double level = level();
        if (limit != request.limit() || periodNanos != request.periodNanos()) {
            if (level < limit) {
                return finish(
                        level,
                        0,
                        PermitOutcome.conflicting(
                                rate(limit, periodNanos), rate(request.limit(), request.periodNanos())));
            }
            readings.clear();
            limit = request.limit();
            periodNanos = request.periodNanos();
            level = limit;
        }
        long waitNanos = nanosToRefill(request.permits() - level);
        boolean isGranted = waitNanos <= request.maxWaitNanos();
        return finish(
                level,
                isGranted ? request.permits() : 0,
                new PermitOutcome(new PermitResult(isGranted, waitNanos), null, List.of()));
    }

    private static String rate(int permits, long nanos) {
        return permits + " permits per " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms";
    }

    private double level() {
        double level = readings.isEmpty() ? limit : readings.getFirst().level();
        for (Reading reading : readings) {
            if (reading.clock() == now.clock()) {
                double refill = (double) (now.nanos() - reading.nanos()) * limit / periodNanos;
                level = Math.max(level, Math.min(limit, reading.level() + refill) - reading.takenSince());
            }
        }
        return level;
    }

    private long nanosToRefill(double permits) {
        return (long) Math.ceil(Math.max(0, permits) * periodNanos / limit);
    }

    private Update<PermitOutcome> finish(double level, int taken, PermitOutcome outcome) {
        if (taken == 0 && readings.getFirst().clock() == now.clock()) {
            return new Update.Keep<>(outcome);
        }
        readings.removeIf(reading -> reading.clock() == now.clock());
        readings.replaceAll(it -> new Reading(it.clock(), it.nanos(), it.level(), it.takenSince() + taken));
        readings.addFirst(new Reading(now.clock(), now.nanos(), level - taken, 0));
        if (readings.size() > CoordinatorTime.MAX_CLOCKS) {
            readings.removeLast();
        }
        Duration ttl = RETENTION.plusNanos(nanosToRefill(limit - level + taken));
        return new Update.Put<>(TypedValue.string(encode()), now.wallMillis() + ttl.toMillis(), outcome);
    }

    private byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeByte(FORMAT);
        out.writeInt(limit);
        out.writeVarint(periodNanos);
        for (Reading reading : readings) {
            out.writeLong(reading.clock());
            out.writeLong(reading.nanos());
            out.writeLong(Double.doubleToLongBits(reading.level()));
            out.writeVarint(reading.takenSince());
        }
        return out.toByteArray();
    }
}
