package io.murmur.quorum.lock;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a rate limiter. An instance applies one operation, as a pure function of the record and the time.
 *
 * <p>A coordinator refills the bucket only for time that it has measured on its own monotonic clock. It assumes that
 * the permits granted by other coordinators in that time were taken at the end, so the computed level is never above
 * the level of an ideal bucket. The level is negative while callers wait for permits that they have reserved.
 *
 * <p>The rate is that of the latest request, unless {@link #setRate} has pinned a rate. A change of the rate never
 * raises the level.
 */
final class TokenBucket {
    /** How long a full bucket is kept. Only a larger jump of the cluster time refills a bucket early. */
    static final Duration RETENTION = Duration.ofDays(1);

    private static final byte FORMAT = 1;

    /** The format of a record whose rate is pinned. Such a record does not expire. */
    private static final byte PINNED_FORMAT = 2;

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
    private boolean isPinned;

    /** Decodes a record, which is null if the key is absent. */
    TokenBucket(byte @Nullable [] stored, CoordinatorTime now) {
        this.now = now;
        if (stored != null) {
            WireReader in = new WireReader(stored, 1, stored.length);
            isPinned = stored[0] == PINNED_FORMAT;
            limit = in.readInt();
            periodNanos = in.readVarint();
            while (in.remaining() > 0) {
                readings.add(new Reading(
                        in.readLong(), in.readLong(), Double.longBitsToDouble(in.readLong()), in.readVarint()));
            }
        }
    }

    Update<PermitOutcome> take(TakePermits request) {
        double level = isPinned ? level() : changeRate(request.limit(), request.periodNanos());
        if (request.permits() > Math.max(limit, request.limit())) {
            String error = "holds at most " + limit + " permits, not " + request.permits() + "; request fewer permits";
            return new Update.Keep<>(new PermitOutcome(PermitResult.REJECTED, error, List.of()));
        }
        long waitNanos = nanosToRefill(request.permits() - level);
        boolean isGranted = waitNanos <= request.maxWaitNanos();
        int taken = isGranted ? request.permits() : 0;
        PermitResult result = new PermitResult(isGranted, waitNanos, (int) Math.max(0, level - taken));
        if (!isGranted && !readings.isEmpty() && readings.getFirst().clock() == now.clock()) {
            return new Update.Keep<>(PermitOutcome.of(result));
        }
        return store(level, taken, result);
    }

    Update<PermitOutcome> setRate(SetRate request) {
        isPinned = request.isPinned();
        return store(changeRate(request.limit(), request.periodNanos()), 0, new PermitResult(true, 0));
    }

    Update<PermitOutcome> getRate() {
        return new Update.Keep<>(
                PermitOutcome.of(isPinned ? new PermitResult(true, periodNanos, limit) : PermitResult.REJECTED));
    }

    /** Switches to a rate, and returns the current level. A new bucket is full. */
    private double changeRate(int newLimit, long newPeriodNanos) {
        double level = readings.isEmpty() ? newLimit : Math.min(newLimit, level());
        if (limit != newLimit || periodNanos != newPeriodNanos) {
            // The time since these readings must not count at the new rate.
            readings.clear();
            limit = newLimit;
            periodNanos = newPeriodNanos;
        }
        return level;
    }

    private double level() {
        double level = readings.getFirst().level();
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

    private Update<PermitOutcome> store(double level, int taken, PermitResult result) {
        readings.removeIf(reading -> reading.clock() == now.clock());
        readings.replaceAll(it -> new Reading(it.clock(), it.nanos(), it.level(), it.takenSince() + taken));
        readings.addFirst(new Reading(now.clock(), now.nanos(), level - taken, 0));
        if (readings.size() > CoordinatorTime.MAX_CLOCKS) {
            readings.removeLast();
        }
        Duration ttl = RETENTION.plusNanos(nanosToRefill(limit - level + taken));
        long expiresAtMillis = isPinned ? Cell.NEVER : now.wallMillis() + ttl.toMillis();
        return new Update.Put<>(TypedValue.string(encode()), expiresAtMillis, PermitOutcome.of(result));
    }

    private byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeByte(isPinned ? PINNED_FORMAT : FORMAT);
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
