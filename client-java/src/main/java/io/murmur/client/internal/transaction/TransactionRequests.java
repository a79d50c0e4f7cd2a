package io.murmur.client.internal.transaction;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.EXPENSIVE_RETRY;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.URGENT;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.ConsistencyLevel;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.connection.CallOptions;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.Link;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.ClientRequest.OneKey;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.Failure;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Sends the requests of one transaction, and waits for their results. Not thread-safe. */
final class TransactionRequests {

    /** The number of operations above which a slow reply does not suggest a stalled node. */
    private static final int MAX_QUICK_OPERATIONS = 64;

    private final CacheRequests requests;
    private final DefaultRequestOptions options;
    private final Consistency level;

    /** Reads need no serial level, because the commit checks their results. */
    private final Consistency readLevel;

    /** The time by which all requests end. Until it is set, each has the whole timeout. */
    private OptionalLong deadlineNanos = OptionalLong.empty();

    /** The key on which the transaction has conflicted, or null. */
    private @Nullable Key busyKey;

    private long lockId = Commit.NO_LOCKS;

    /** The node that may hold locks for this transaction, or null if none does. */
    private @Nullable Link lockHolder;

    /**
     * Creates the requests.
     *
     * @param options with a serial level
     */
    TransactionRequests(CacheRequests requests, DefaultRequestOptions options) {
        this.requests = requests;
        this.options = options;
        this.level = Objects.requireNonNull(options.wireLevel());
        this.readLevel = level.equals(Consistency.SERIAL) ? Consistency.QUORUM : Consistency.LOCAL_QUORUM;
    }

    /** Returns the options of a read. */
    DefaultRequestOptions readOptions() {
        return withLevelAndTimeout(RequestOptions.defaults());
    }

    /** Adds the transaction's read level and timeout to other options. */
    DefaultRequestOptions withLevelAndTimeout(RequestOptions other) {
        ConsistencyLevel consistency = new DefaultConsistencyLevel(readLevel);
        return DefaultRequestOptions.of(other.consistency(consistency).timeout(requests.timeout(remaining())));
    }

    private DefaultRequestOptions remaining() {
        return deadlineNanos.isPresent() ? requests.withDeadline(options, deadlineNanos.getAsLong()) : options;
    }

    Consistency level() {
        return level;
    }

    long nowNanos() {
        return requests.clock().monotonicNanos();
    }

    void setDeadline(long nanos) {
        deadlineNanos = OptionalLong.of(nanos);
    }

    /** Sends the following commits to the node that the other clients also use for this key. */
    void setBusyKey(Key key) {
        busyKey = key;
    }

    /** Returns the requests for another transaction that reads under the locks of this one. */
    TransactionRequests forFollower(long followerDeadlineNanos) {
        TransactionRequests copy = new TransactionRequests(requests, options);
        copy.setDeadline(followerDeadlineNanos);
        copy.lockId = lockId;
        copy.lockHolder = lockHolder;
        return copy;
    }

    /** Asks the nodes to keep the keys of the following commits locked after a conflict. */
    void keepLocksAfterConflicts() {
        lockId = UUID.randomUUID().getLeastSignificantBits();
    }

    /** Returns whether reads must use {@link #get} or {@link #preview}, which do not wait for the locks. */
    boolean mayHoldLocks() {
        return lockHolder != null;
    }

    /** Releases any locks with a commit that cannot conflict. Does not wait for it, because the locks also expire. */
    void releaseLocks() {
        if (mayHoldLocks()) {
            deadlineNanos = OptionalLong.empty();
            Step read = new Step(TransactionLog.get(Objects.requireNonNull(busyKey)), null);
            requests.router().submit(commitCall(List.of(read), null));
        }
    }

    CompletableFuture<Result> get(Key key) {
        PendingCall.RequestFactory get =
                (id, epoch, deadline, origin) -> new ClientRequest.Get(id, epoch, deadline, key, readLevel);
        return requests.send(
                mayHoldLocks()
                        ? previewCall(List.of(TransactionLog.get(key)), 0, 0)
                        : requests.call(key, get, READ, remaining()));
    }

    /** Returns the result of a {@link ClientRequest.Preview}, which is a failure if a view's operation is invalid. */
    Result preview(List<OneKey> operations, long copyId, int omittedWrites) {
        OneKey last = operations.get(operations.size() - 1);
        PendingCall call = previewCall(operations, copyId, omittedWrites);
        requests.router().submit(call);
        Result result = CacheCodec.one(Futures.await(call.reply())).result();
        boolean isInvalid = last instanceof ClientRequest.View
                && result instanceof ClientReply.Failed failed
                && failed.failure() instanceof Failure.BadRequest;
        return isInvalid ? result : CacheCodec.succeeded(result, null, call);
    }

    private PendingCall previewCall(List<OneKey> operations, long copyId, int omittedWrites) {
        long sentCopyId = mayHoldLocks() ? lockId : copyId;
        PendingCall call = requests.call(
                operations.get(0).key(),
                (id, epoch, deadline, origin) -> new ClientRequest.Preview(
                        id, epoch, deadline, operations, readLevel, sentCopyId, omittedWrites),
                // One node keeps the copy, and caches the pages that the commit needs.
                READ.with(SHARE_COORDINATOR)
                        .withIf(operations.size() > MAX_QUICK_OPERATIONS, BATCH)
                        // Other writers are waiting, and getAll sends one request for each key.
                        .withIf(mayHoldLocks(), URGENT),
                remaining());
        call.prefer(lockHolder);
        return call;
    }

    /**
     * Sends a {@link Commit} until it has an outcome or times out. Returns the index of the step that has conflicted,
     * if any.
     */
    OptionalInt commit(List<Step> steps, @Nullable CommitId commitId) {
        PendingCall call = commitCall(steps, commitId);
        OptionalInt conflicted = Futures.await(requests.send(call)) instanceof ClientReply.Conflict conflict
                ? OptionalInt.of(conflict.step())
                : OptionalInt.empty();
        lockHolder = conflicted.isPresent() && lockId != Commit.NO_LOCKS ? call.lastLink() : null;
        return conflicted;
    }

    private PendingCall commitCall(List<Step> steps, @Nullable CommitId commitId) {
        // Only the first attempt has the id, or several nodes could keep locks.
        AtomicLong unsentLockId = new AtomicLong(lockId);
        Key shared = busyKey != null ? busyKey : firstViewKey(steps);
        CallOptions callOptions = EXPENSIVE_RETRY
                .withIf(commitId != null, WRITE.with(RETRY_UNTIL_DEADLINE))
                // The commits for a busy key form batches at one node.
                .withIf(shared != null, SHARE_COORDINATOR);
        PendingCall call = requests.call(
                shared != null ? shared : steps.get(0).request().key(),
                (id, epoch, deadline, origin) -> new Commit(
                        id, epoch, deadline, steps, level, commitId, origin, unsentLockId.getAndSet(Commit.NO_LOCKS)),
                callOptions,
                remaining());
        call.prefer(lockHolder);
        return call;
    }

    private static @Nullable Key firstViewKey(List<Step> steps) {
        for (Step step : steps) {
            if (step.request() instanceof ClientRequest.View view) {
                return view.key();
            }
        }
        return null;
    }
}
