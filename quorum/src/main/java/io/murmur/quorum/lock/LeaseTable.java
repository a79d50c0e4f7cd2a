package io.murmur.quorum.lock;

import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a lock or semaphore: its holders, its FIFO queue and its last fencing token. An instance applies
 * one operation, as a pure function of the record and the time.
 *
 * <p>A <i>claim</i> is one client's attempt to acquire permits, whether it is queued or granted. Each coordinator
 * records when it first saw a claim, on its own monotonic clock, and removes the claim a whole lease later. A renewal
 * discards these readings. Wall clocks therefore cannot end a lease.
 */
final class LeaseTable {
    /** How long a record with claims outlives its last change. Only a larger jump of the cluster time ends a lease. */
    static final Duration CLAIMED_RETENTION = Duration.ofDays(365);

    /** How long a record without claims is kept. Afterwards the cluster time alone yields a higher token. */
    static final Duration IDLE_RETENTION = Duration.ofMinutes(1);

    /** A queued claim loses its place if its client is silent for this long. */
    static final int QUEUE_TIMEOUT_MILLIS = 3000;

    /** With this many queued claims, further clients poll without a place in the queue. */
    static final int MAX_QUEUED = 2000;

    /** With this many holders, further claims wait. This bounds the size of a record. */
    static final int MAX_HOLDERS = 10_000;

    private static final int MAX_CANCELLED = 32;

    /** Keeps tokens below 2^53, so that they are exact in JSON and Lua. */
    static final long TOKENS_PER_MILLI = 1000;

    private static final long QUEUED = 0;
    private static final byte FORMAT = 1;

    /**
     * A holder or a waiter.
     *
     * @param token the fencing token, or {@link #QUEUED}
     * @param firstSeenNanos for each clock, its first reading since the claim's last request
     */
    private record Claim(int permits, long token, int timeoutMillis, Map<Long, Long> firstSeenNanos) {}

    private final byte @Nullable [] stored;
    private final CoordinatorTime now;

    /** The claims by id, in order of arrival. */
    private final Map<Long, Claim> claims = new LinkedHashMap<>();

    /**
     * The most recent claims that were released while their acquire request was in flight. That request is rejected if
     * it arrives later.
     */
    private final List<Long> cancelled = new ArrayList<>();

    /**
     * The total number of permits, as given by the latest acquire request. Each request is decided by the limit that it
     * carries.
     */
    private int limit;

    private long lastToken;

    /** Decodes a record, which is null if the key is absent, and removes the expired claims. */
    LeaseTable(byte @Nullable [] stored, CoordinatorTime now) {
        this.stored = stored;
        this.now = now;
        if (stored != null) {
            decode(new WireReader(stored, 1, stored.length));
        }
        claims.values()
                .removeIf(
                        claim -> now.nanos() - observe(claim) >= TimeUnit.MILLISECONDS.toNanos(claim.timeoutMillis()));
    }

    /** Returns the claims of a record that has not changed for {@code unchangedMillis}, unless they have timed out. */
    static LeaseSnapshot snapshot(byte[] stored, long unchangedMillis) {
        LeaseTable table = new LeaseTable(null, new CoordinatorTime(0, 0, 0));
        table.decode(new WireReader(stored, 1, stored.length));
        table.claims.values().removeIf(claim -> unchangedMillis >= claim.timeoutMillis());
        List<LeaseSnapshot.Lease> holders = new ArrayList<>();
        table.claims.forEach((id, claim) -> {
            if (claim.token() != QUEUED) {
                holders.add(new LeaseSnapshot.Lease(id, claim.permits(), claim.token()));
            }
        });
        return new LeaseSnapshot(holders, table.claims.size() - holders.size());
    }

    /** Records that this coordinator has seen the claim, and returns when it first did. */
    private long observe(Claim claim) {
        Map<Long, Long> readings = claim.firstSeenNanos();
        long firstSeenNanos = readings.computeIfAbsent(now.clock(), clock -> now.nanos());
        if (readings.size() > CoordinatorTime.MAX_CLOCKS) {
            readings.remove(readings.keySet().iterator().next());
        }
        return firstSeenNanos;
    }

    Update<PermitOutcome> acquire(AcquireLease request) {
        long id = request.claim();
        if (cancelled.contains(id)) {
            return finish(PermitResult.REJECTED);
        }
        limit = request.limit();
        Claim existing = claims.get(id);
        if (existing != null && existing.token() != QUEUED) {
            return renew(id);
        }
        put(id, request.permits(), QUEUED, Math.min(QUEUE_TIMEOUT_MILLIS, request.leaseMillis()));
        if (readyClaims().contains(id)) {
            lastToken = Math.max(lastToken + 1, now.wallMillis() * TOKENS_PER_MILLI);
            put(id, request.permits(), lastToken, request.leaseMillis());
            return finish(new PermitResult(true, lastToken));
        }
        if (request.waitMillis() == 0 || claims.size() - holderCount() > MAX_QUEUED) {
            claims.remove(id);
        }
        return finish(PermitResult.REJECTED);
    }

    Update<PermitOutcome> renew(long id) {
        Claim claim = claims.get(id);
        if (claim == null || claim.token() == QUEUED) {
            return finish(PermitResult.REJECTED);
        }
        put(id, claim.permits(), claim.token(), claim.timeoutMillis());
        return finish(new PermitResult(true, claim.token()));
    }

    Update<PermitOutcome> downgrade(long id) {
        claims.computeIfPresent(
                id,
                (same, claim) -> claim.token() == QUEUED
                        ? claim
                        : new Claim(1, claim.token(), claim.timeoutMillis(), claim.firstSeenNanos()));
        return finish(new PermitResult(true, 0));
    }

    Update<PermitOutcome> release(ReleaseLease request) {
        claims.remove(request.claim());
        if (request.isAcquireInFlight() && !cancelled.contains(request.claim())) {
            cancelled.add(request.claim());
            if (cancelled.size() > MAX_CANCELLED) {
                cancelled.removeFirst();
            }
        }
        return finish(new PermitResult(true, 0));
    }

    /** Stores a claim whose timeout starts now. An existing claim keeps its place in the queue. */
    private void put(long id, int permits, long token, int timeoutMillis) {
        claims.put(id, new Claim(permits, token, timeoutMillis, Map.of(now.clock(), now.nanos())));
    }

    private int holderCount() {
        int holders = 0;
        for (Claim claim : claims.values()) {
            holders += claim.token() == QUEUED ? 0 : 1;
        }
        return holders;
    }

    /** Returns the longest prefix of the queue for which enough permits are free. */
    private List<Long> readyClaims() {
        long free = limit;
        int maxReady = MAX_HOLDERS - holderCount();
        for (Claim claim : claims.values()) {
            free -= claim.token() == QUEUED ? 0 : claim.permits();
        }
        List<Long> ready = new ArrayList<>();
        for (Map.Entry<Long, Claim> entry : claims.entrySet()) {
            if (entry.getValue().token() == QUEUED) {
                free -= entry.getValue().permits();
                if (free < 0 || ready.size() >= maxReady) {
                    break;
                }
                ready.add(entry.getKey());
            }
        }
        return ready;
    }

    private Update<PermitOutcome> finish(PermitResult result) {
        PermitOutcome outcome = new PermitOutcome(result, null, readyClaims());
        byte[] encoded = encode();
        if (Arrays.equals(encoded, stored)) {
            return new Update.Keep<>(outcome);
        }
        Duration retention = claims.isEmpty() ? IDLE_RETENTION : CLAIMED_RETENTION;
        long expiresAtMillis = Math.max(now.wallMillis(), lastToken / TOKENS_PER_MILLI) + retention.toMillis();
        return new Update.Put<>(TypedValue.string(encoded), expiresAtMillis, outcome);
    }

    private byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeByte(FORMAT);
        out.writeInt(limit);
        out.writeLong(lastToken);
        out.writeVarint(cancelled.size());
        cancelled.forEach(out::writeLong);
        claims.forEach((id, claim) -> {
            out.writeLong(id);
            out.writeInt(claim.permits());
            out.writeVarint(claim.token());
            out.writeInt(claim.timeoutMillis());
            out.writeVarint(claim.firstSeenNanos().size());
            claim.firstSeenNanos().forEach((clock, nanos) -> {
                out.writeLong(clock);
                out.writeLong(nanos);
            });
        });
        return out.toByteArray();
    }

    private void decode(WireReader in) {
        limit = in.readInt();
        lastToken = in.readLong();
        for (int i = in.readCount(MAX_CANCELLED); i > 0; i--) {
            cancelled.add(in.readLong());
        }
        while (in.remaining() > 0) {
            Map<Long, Long> readings = new LinkedHashMap<>();
            claims.put(in.readLong(), new Claim(in.readInt(), in.readVarint(), in.readInt(), readings));
            for (int i = in.readCount(CoordinatorTime.MAX_CLOCKS); i > 0; i--) {
                readings.put(in.readLong(), in.readLong());
            }
        }
    }
}
