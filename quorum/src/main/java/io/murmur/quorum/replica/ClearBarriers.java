package io.murmur.quorum.replica;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Pauses the partitions for which a clear has been prepared, until its range tombstone is stored
 * (docs/design/eviction.md#clears). No cell or ballot can overtake the clear meanwhile. Confined to the shard's thread.
 */
final class ClearBarriers {

    /** The time for which a barrier waits for a coordinator that may have failed. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final QuorumEnvironment environment;
    private final CasAcceptor acceptor;
    private final RecentWrites recentWrites;
    private final Runnable serveParked;

    /** The barriers, by the key of their range tombstone. */
    private final Map<Key, Barrier> barriers = new HashMap<>();

    private boolean isLiftScheduled;

    private final class Barrier {
        private final long sinceNanos = environment.clock().monotonicNanos();

        /**
         * The timeout of each awaited clear, by its version. A clear whose version was rejected is awaited too, so that
         * no write overtakes its retry with a higher version.
         */
        private final NavigableMap<Version, Timers.Timer> clears = new TreeMap<>();

        /**
         * An upper bound of the versions of the partition's cells and ballots. Unlike the acceptor's bound, it is not
         * raised by writes to other caches during the pause.
         */
        private Version highest;

        Barrier(Key rangeTombstone) {
            highest = acceptor.highestVersion(rangeTombstone);
        }
    }

    ClearBarriers(
            QuorumEnvironment environment, CasAcceptor acceptor, RecentWrites recentWrites, Runnable serveParked) {
        this.environment = environment;
        this.acceptor = acceptor;
        this.recentWrites = recentWrites;
        this.serveParked = serveParked;
    }

    /** Pauses a partition, and returns the version that the clear must exceed. */
    Version prepare(Key rangeTombstone, Version version) {
        Barrier barrier = barriers.computeIfAbsent(rangeTombstone, Barrier::new);
        barrier.clears.computeIfAbsent(
                version,
                ignored -> environment.timers().after(TIMEOUT, () -> {
                    barrier.clears.remove(version);
                    scheduleLift();
                }));
        return barrier.highest;
    }

    /** Returns whether the requests for a key must wait. */
    boolean delays(Key key) {
        return barrierOf(key) != null;
    }

    /** Records a cell that anti-entropy stores despite a barrier. */
    void onDirectWrite(Key key, Version version) {
        Barrier barrier = barrierOf(key);
        if (barrier != null && version.isAfter(barrier.highest)) {
            barrier.highest = version;
        }
    }

    private @Nullable Barrier barrierOf(Key key) {
        return barriers.isEmpty() || RangeTombstone.isKey(key) ? null : barriers.get(environment.rangeTombstoneOf(key));
    }

    /**
     * Stops waiting for the clears that a stored range tombstone covers, and records those whose version was high
     * enough as acknowledged. Their arrival time is the start of the barrier, so that a plain write that has started
     * since is not treated as cleared.
     */
    void onStored(Key rangeTombstone, Version stored) {
        Barrier barrier = barriers.get(rangeTombstone);
        if (barrier != null) {
            Map<Version, Timers.Timer> covered = barrier.clears.headMap(stored, true);
            covered.forEach((version, timeout) -> {
                timeout.cancel();
                if (version.isAfter(barrier.highest)) {
                    IdempotencyKey origin = IdempotencyKey.ofNode(version, barrier.sinceNanos);
                    recentWrites.recordStored(rangeTombstone, version, origin, true, barrier.sinceNanos);
                }
            });
            covered.clear();
            scheduleLift();
        }
    }

    /**
     * Schedules one task that lifts all barriers without an awaited clear. Barriers are lifted together, because each
     * lift visits all parked requests.
     */
    private void scheduleLift() {
        if (!isLiftScheduled) {
            isLiftScheduled = true;
            environment.timers().afterCurrentTask(() -> {
                isLiftScheduled = false;
                barriers.values().removeIf(barrier -> barrier.clears.isEmpty());
                serveParked.run();
            });
        }
    }
}
