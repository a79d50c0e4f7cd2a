package io.murmur.quorum.replica;

import io.murmur.model.Invariants;
import io.murmur.model.Version;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.PromiseOutcome;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Keeps a durable upper bound on a shard's promised ballots. After a restart, every ballot up to the bound counts as
 * promised. The bound is raised ahead of the ballots, so a promise normally needs no fsync. Not thread-safe.
 */
final class PromiseBound {
    /**
     * The maximum time by which the bound is ahead of the ballots. It is much shorter than a restart, so that a
     * restarted replica does not reject current versions.
     */
    private static final long MAX_LEAD_MILLIS = 200;

    static final PromiseOutcome RECORDED = new PromiseOutcome.Recorded();

    private final Storage storage;
    private final long leadMillis;
    private long durableTimestamp;
    private long requestedTimestamp;

    PromiseBound(Storage storage, Duration maxClockDrift) {
        this.storage = storage;
        this.leadMillis = Math.min(MAX_LEAD_MILLIS, maxClockDrift.toMillis() / 4);
    }

    /** Returns whether the durable bound covers a ballot. Starts raising the bound if the ballot is close to it. */
    boolean covers(Version ballot) {
        if (ballot.timestamp() > durableTimestamp) {
            return false;
        }
        if (ballot.later(leadMillis / 2).timestamp() > requestedTimestamp) {
            raise(ballot, outcome -> {});
        }
        return true;
    }

    /** Checks that a promise of this ballot would survive a restart. */
    void checkCovers(Version ballot) {
        Invariants.check(
                ballot.timestamp() <= durableTimestamp,
                "ballot %s would be promised above the durable bound %s",
                ballot.timestamp(),
                durableTimestamp);
    }

    /** Calls back once the durable bound covers a ballot, possibly before returning, or if the storage fails. */
    void whenCovered(Version ballot, Consumer<PromiseOutcome> callback) {
        if (covers(ballot)) {
            callback.accept(RECORDED);
        } else {
            raise(ballot, callback);
        }
    }

    private void raise(Version ballot, Consumer<PromiseOutcome> callback) {
        long timestamp = ballot.later(leadMillis).timestamp();
        requestedTimestamp = Math.max(requestedTimestamp, timestamp);
        storage.promise(timestamp, outcome -> {
            if (outcome instanceof PromiseOutcome.Recorded) {
                durableTimestamp = Math.max(durableTimestamp, timestamp);
            }
            callback.accept(outcome);
        });
    }
}
