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
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The key that holds the outcome of a session's last {@link Commit}. It is written in the same transaction as the
 * changes, so all attempts of a commit have one outcome. See Lee et al., "Implementing Linearizability at Large Scale
 * and Low Latency" (SOSP 2015).
 *
 * <p>The record lies in the partition of the commit's first key, so no other partition can block the commit. It
 * outlives the last moment at which an attempt may run.
 *
 * @param lastRunMillis the cluster time after which the client has given up
 */
record CompletionRecord(Key key, long sequence, long lastRunMillis) {

    /** The cache of the decision records, which is never cleared, evicted or dropped. */
    private static final String CACHE = SystemCache.of(Caches.FUNCTIONS);

    /** How far the start of a commit may lie in the future. */
    static final long MAX_LEAD_MILLIS = Duration.ofMinutes(1).toMillis();

    /** The longest timeout of a client. */
    private static final long MAX_TIMEOUT_MILLIS = Duration.ofMinutes(30).toMillis();

    /** The TTL of a record. It exceeds the sum of the two limits above by far more than any clock skew. */
    private static final long RETENTION_MILLIS = Duration.ofHours(1).toMillis();

    /** The stored outcome of a commit. That of a conflict is its step. */
    private static final int COMMITTED = -1;

    /** The result of an attempt that its client no longer waits for. */
    private static final Result ABANDONED = new ClientReply.Failed(Failure.Timeout.of(Failure.Timeout.Cause.START));

    /** Returns the record of a commit. */
    static CompletionRecord of(Commit commit, CommitId id, IdempotencyKey origin, Ring ring, Duration maxClockDrift) {
        int slot = ring.firstSlot(
                ring.partitionOf(commit.steps().getFirst().request().key().slot()));
        // Each level has its own records, because their majorities need not intersect.
        String name = (commit.level().equals(Consistency.SERIAL) ? "s" : "l") + id.session();
        long timeoutMillis = TimeUnit.NANOSECONDS.toMillis(commit.deadlineNanos() - origin.sinceNanos());
        return new CompletionRecord(
                Key.inSlot(CACHE, KeyKind.DECISION, slot, name),
                id.sequence(),
                origin.startMillis() + Math.min(timeoutMillis, MAX_TIMEOUT_MILLIS) + 2 * maxClockDrift.toMillis());
    }

    /** Returns the result of an attempt that must not run, or null if it may. */
    @Nullable
    Result earlierResult(TransactionRun run) {
        if (run.get(key) instanceof Cell.Live stored) {
            ByteBuffer in = ByteBuffer.wrap(stored.bytes());
            long storedSequence = in.getLong();
            int outcome = in.getInt();
            if (storedSequence > sequence) {
                return ABANDONED;
            }
            if (storedSequence == sequence) {
                return outcome == COMMITTED ? new ClientReply.Committed(List.of()) : new ClientReply.Conflict(outcome);
            }
        }
        // The record of an earlier attempt may have expired.
        return run.wallMillis() > lastRunMillis ? ABANDONED : null;
    }

    void storeCommit(TransactionRun run) {
        store(run, COMMITTED);
    }

    void storeConflict(TransactionRun run, int step) {
        store(run, step);
    }

    private void store(TransactionRun run, int outcome) {
        byte[] bytes = ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(sequence)
                .putInt(outcome)
                .array();
        run.put(key, new Cell.Live(Version.ZERO, run.wallMillis() + RETENTION_MILLIS, TypedValue.string(bytes)));
    }
}
