package io.murmur.datatypes.operation;

import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The key that holds the outcome of a session's last {@link Commit}, among the {@link Completions} of other sessions.
 * It is written in the same transaction as the changes, so all attempts of a commit have one outcome. See Lee et al.,
 * "Implementing Linearizability at Large Scale and Low Latency" (SOSP 2015).
 *
 * <p>The record is stored in the partition of the commit's first key, and expires only after the last time at which an
 * attempt may run. If the commit of another session is interrupted, its vote blocks the record for as long as that
 * commit's decision record is unreachable.
 *
 * @param name the name in the key, which differs for each level and region
 * @param lastRunMillis the cluster time after which the client has given up
 */
record CompletionRecord(Key key, String name, CommitId id, long startMillis, long lastRunMillis) {

    /** The number of records for each partition and level. Commits that share a record run one after another. */
    static final int RECORDS_PER_PARTITION = 256;

    /**
     * The cache that stores completion records as well as decision records. It is never cleared, evicted or dropped.
     */
    private static final String CACHE = SystemCache.of(Caches.FUNCTIONS);

    /** The upper bound of {@link #maxLeadMillis} on all nodes, whatever their {@code max-clock-drift}. */
    private static final long MAX_LEAD_MILLIS = Duration.ofMinutes(1).toMillis();

    /** The longest timeout of a client. */
    private static final long MAX_TIMEOUT_MILLIS = Duration.ofMinutes(30).toMillis();

    /**
     * The TTL of a record. It exceeds {@link #MAX_LEAD_MILLIS} plus {@link #MAX_TIMEOUT_MILLIS} by far more than any
     * clock skew.
     */
    private static final long RETENTION_MILLIS = Duration.ofHours(1).toMillis();

    /** The stored outcome of a successful commit. The outcome of a conflict is the index of the conflicting step. */
    private static final int COMMITTED = -1;

    /** The result of an attempt that its client no longer waits for. */
    private static final Result ABANDONED = new ClientReply.Failed(Failure.Timeout.of(Failure.Timeout.Cause.START));

    /**
     * The result of an attempt if the entry of an earlier attempt may have been removed from the {@link Completions}.
     */
    static final Result UNKNOWN = new ClientReply.Failed(
            Failure.Timeout.of(Failure.Timeout.Cause.COMMIT).withEffect(Failure.Effect.UNKNOWN));

    /**
     * Returns the record of a commit that has an id and an origin.
     *
     * @param region the region of this node
     */
    static CompletionRecord of(Commit commit, Ring ring, String region, Duration maxClockDrift) {
        Key firstKey = commit.steps().getFirst().request().key();
        return of(commit, Objects.requireNonNull(commit.commitId()), firstKey, ring, region, maxClockDrift);
    }

    /** Returns the record of a request that has an origin, in the partition of a key. */
    static CompletionRecord of(
            ClientRequest request, CommitId id, Key firstKey, Ring ring, String region, Duration maxClockDrift) {
        IdempotencyKey origin = Objects.requireNonNull(request.origin());
        int slot = ring.firstSlot(ring.partitionOf(firstKey.slot()));
        int index = Math.floorMod(id.session().getLeastSignificantBits(), RECORDS_PER_PARTITION);
        // Levels and regions have their own records, because their majorities need not intersect.
        boolean isSerial = Consistency.SERIAL.equals(request.level());
        String name = isSerial ? "s" + index : "l" + index + " " + region;
        long maxSkewMillis = 2 * maxClockDrift.toMillis();
        long timeoutMillis = TimeUnit.NANOSECONDS.toMillis(request.deadlineNanos() - origin.sinceNanos());
        return new CompletionRecord(
                Key.inSlot(CACHE, KeyKind.DECISION, slot, name),
                name,
                id,
                origin.startMillis(),
                origin.startMillis() + Math.min(timeoutMillis, MAX_TIMEOUT_MILLIS) + maxSkewMillis);
    }

    /**
     * Returns how far in the future the start time of a commit may be. The limit protects other sessions: once the
     * commit's entry is removed from the {@link Completions}, all commits of that record with an earlier start time
     * fail with an unknown outcome.
     */
    static long maxLeadMillis(Duration maxClockDrift) {
        return Math.min(MAX_LEAD_MILLIS, 2 * maxClockDrift.toMillis());
    }

    /**
     * Returns the result for an attempt that must not run, because the commit already has an outcome, may have one, or
     * is too late. Returns null if the attempt may run.
     */
    @Nullable
    Result earlierResult(TransactionRun run) {
        Completions completions = new Completions(run.get(key));
        Completions.Entry last = completions.get(id.session());
        if (last != null && last.sequence() >= id.sequence()) {
            return resultOf(last);
        }
        if (completions.mayHaveRemoved(startMillis)) {
            return UNKNOWN;
        }
        // Reject a late attempt, because the record of an earlier attempt may have expired.
        return run.wallMillis() > lastRunMillis ? ABANDONED : null;
    }

    private Result resultOf(Completions.Entry last) {
        if (last.sequence() > id.sequence()) {
            return ABANDONED;
        }
        return last.outcome() == COMMITTED
                ? new ClientReply.Committed(List.of())
                : new ClientReply.Conflict(last.outcome());
    }

    void storeCommit(TransactionRun run) {
        store(run, COMMITTED);
    }

    void storeConflict(TransactionRun run, int step) {
        store(run, step);
    }

    private void store(TransactionRun run, int outcome) {
        Completions completions = new Completions(run.get(key));
        completions.put(id.session(), new Completions.Entry(id.sequence(), outcome, startMillis));
        run.put(
                key,
                new Cell.Live(
                        Version.ZERO, run.wallMillis() + RETENTION_MILLIS, TypedValue.string(completions.encode())));
    }
}
