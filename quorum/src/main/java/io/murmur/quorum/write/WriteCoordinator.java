package io.murmur.quorum.write;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SystemCache;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.paxos.BlindWrite;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Requester;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Starts the puts, deletes and clears that one shard coordinates. A put or delete at a majority level is an atomic
 * operation ({@link BlindWrite}, docs/design/replication.md#exactly-once-writes). All others are plain writes
 * ({@link PendingWrite}).
 */
public final class WriteCoordinator {

    private final CallContext context;
    private final CasCoordinator atomics;
    private final Supplier<ClearRouter> router;
    private final long writeTimeoutNanos;
    private BiConsumer<Key, Written> clearListener = (key, written) -> {};

    public WriteCoordinator(CallContext context, CasCoordinator atomics, Supplier<ClearRouter> router) {
        this.context = context;
        this.atomics = atomics;
        this.router = router;
        this.writeTimeoutNanos = context.settings().writeTimeout().toNanos();
    }

    /** Writes one value of a request. */
    public void put(
            WriteOptions options, Key key, TypedValue value, List<TagGeneration> tags, long ttlMillis, Caller caller) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = context.rejection(key, cache);
        if (rejection == null) {
            rejection = context.limits().rejection(key, value, ttlMillis);
        }
        TypedValue stored = TagEnvelope.wrap(value, tags);
        if (rejection == null && !tags.isEmpty()) {
            rejection = value.isCollection()
                    ? TagEnvelope.COLLECTION_REJECTION
                    : context.limits().rejection(stored);
        }
        if (rejection != null || cache == null) {
            caller.reject(key, rejection);
            return;
        }

        // Count the TTL from the first attempt, so that all retries have the same expiry.
        long startMillis = options.origin() == null
                ? context.wallMillis()
                : options.origin().startMillis();
        put(options, key, cache, stored, CallLimits.expiry(ttlMillis, cache.timeToLive(), startMillis), caller);
    }

    /** Writes one entry of a bulk put. */
    public void put(WriteOptions options, ClientRequest.BulkEntry entry, Caller caller) {
        Key key = entry.key();
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = context.rejection(key, cache);
        if (rejection == null) {
            rejection = context.limits().rejection(entry);
        }
        if (rejection != null || cache == null) {
            caller.reject(key, rejection);
            return;
        }

        put(options, key, cache, entry.value(), entry.expiresAtMillis(), caller);
    }

    private void put(WriteOptions options, Key key, CacheSettings cache, TypedValue value, long expiry, Caller caller) {
        context.accessListener().onPut(key);
        write(options, key, cache, new BlindWrite(context.compressor().compress(key, value), expiry), caller);
    }

    /** Writes a tombstone. */
    public void delete(WriteOptions options, Key key, Caller caller) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = context.rejection(key, cache);
        if (rejection != null || cache == null) {
            caller.reject(key, rejection);
            return;
        }
        write(options, key, cache, BlindWrite.DELETE, caller);
    }

    /** Sets the listener that receives the key and the result of each range tombstone that a clear has written. */
    public void setClearListener(BiConsumer<Key, Written> listener) {
        clearListener = listener;
    }

    /** Clears caches in the partitions of all shards. */
    public void clear(ClientRequest.Clear clear, long sinceNanos, Requester requester, Consumer<Result> callback) {
        WriteOptions options =
                new WriteOptions(sinceNanos, clear.deadlineNanos(), requester, clear.level(), false, clear.origin());
        new ClearCall(context, router.get(), options, callback).start(clear.caches());
    }

    /** Runs one phase of a clear in a partition of this shard. */
    void clearPartition(
            WriteOptions options, Key key, CacheSettings cache, ClearPhase phase, Consumer<Result> callback) {
        write(
                options,
                key,
                cache,
                phase.content(),
                Caller.of(options.requester().waits(), (result, trace) -> {
                    if (phase == ClearPhase.WRITE && result instanceof Written written) {
                        clearListener.accept(key, written);
                    }
                    callback.accept(result);
                }));
    }

    private void write(WriteOptions options, Key key, CacheSettings cache, BlindWrite content, Caller caller) {
        IdempotencyKey origin = options.origin();
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        Consistency level = Objects.requireNonNullElse(options.level(), cache.writeLevel());
        Failure rejection = level.isSerial() && options.isSloppy()
                ? new Failure.BadRequest("level " + level + " cannot be combined with a sloppy quorum")
                : plan.rejection(level);
        if (rejection == null) {
            rejection = context.clockGate().writeRejection(level, plan);
        }
        if (rejection == null) {
            rejection = context.times().observe(origin);
        }
        if (rejection != null) {
            caller.reject(key, rejection);
            return;
        }
        long startedNanos = origin == null || !origin.hasClientId() ? options.sinceNanos() : context.now();
        long timeoutNanos =
                Math.max(writeTimeoutNanos, RangeTombstone.isKey(key) ? PendingWrite.MAX_CLEAR_DELAY_NANOS : 0);
        long remainingNanos =
                Math.min(context.times().deadline(options.deadlineNanos(), origin) - startedNanos, timeoutNanos);
        WriteCall call = new WriteCall(
                key,
                level,
                plan,
                startedNanos,
                startedNanos + remainingNanos,
                content,
                origin,
                options.requester(),
                caller);
        if (isAtomic(call, options.isSloppy())) {
            SerialWrite.start(context, atomics, call, options.atomicOrigin());
            return;
        }
        // This write is newer than any prepared ballot, so replicas would reject that ballot.
        atomics.dropPreparedBallot(key);
        new PendingWrite(context, call.startTrace(context), call, plan, options.isSloppy()).start();
    }

    /**
     * Returns whether a write runs through Paxos. Writes of collection pages in a system cache do not, because pages
     * are immutable.
     */
    private static boolean isAtomic(WriteCall call, boolean isSloppy) {
        Key key = call.key();
        if (call.level().isSerial() || (call.content().isDeletion() && TagRecord.isKey(key))) {
            return true;
        }
        return call.plan().isLinearizable(call.level())
                && !isSloppy
                && !RangeTombstone.isKey(key)
                && !SystemCache.isInternalData(key);
    }

    /** Sends a cell to the live replicas in {@code plan}, without waiting for replies, retrying or storing hints. */
    public void writeUnacknowledged(Key key, Cell cell, ReplicaPlan plan) {
        int alive = context.plans().alive(plan);
        for (int index = 0; index < plan.size(); index++) {
            PeerRequest.Write write = new PeerRequest.Write(
                    context.calls().nextId(), plan.epoch(), context.now() + writeTimeoutNanos, key, cell);
            if ((alive & (1 << index)) != 0) {
                context.channels().send(plan.node(index), write);
            }
        }
    }
}
