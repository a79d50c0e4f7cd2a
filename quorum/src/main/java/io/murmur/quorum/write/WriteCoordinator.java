package io.murmur.quorum.write;

import io.murmur.cluster.Requester;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SystemCache;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.BlindWrite;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the puts, deletes and clears that one shard coordinates. A put or delete at a majority level is an atomic
 * operation ({@link BlindWrite}, decision 0080). All others are plain writes ({@link PendingWrite}).
 */
public final class WriteCoordinator {

    private final CallContext context;
    private final CasCoordinator atomics;
    private final long writeTimeoutNanos;
    private BiConsumer<Key, Written> clearListener = (key, written) -> {};

    public WriteCoordinator(CallContext context, CasCoordinator atomics) {
        this.context = context;
        this.atomics = atomics;
        this.writeTimeoutNanos = context.settings().writeTimeout().toNanos();
    }

    /**
     * Writes one value of a request.
     *
     * @param requestedLevel null for the write level of the cache
     * @param clientOrigin the identity of the write if its client may retry it, otherwise null
     */
    public void put(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Key key,
            TypedValue value,
            List<TagGeneration> tags,
            long timeToLiveMillis,
            @Nullable Consistency requestedLevel,
            boolean sloppy,
            @Nullable IdempotencyKey clientOrigin,
            Caller caller) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = context.rejection(key, cache);
        if (rejection == null) {
            rejection = context.limits().rejection(key, value, timeToLiveMillis);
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
        context.accessListener().onPut(key);
        // Count the TTL from the first attempt, so that all retries have the same expiry.
        long expiresAtMillis = CallLimits.expiry(
                timeToLiveMillis,
                cache.timeToLive(),
                clientOrigin == null ? context.wallMillis() : clientOrigin.startMillis());
        write(
                Trace.Kind.PUT,
                request,
                sinceNanos,
                requester,
                key,
                requestedLevel,
                sloppy,
                cache,
                new WriteCall.Value(context.compressor().compress(key, stored), expiresAtMillis),
                clientOrigin,
                writeTimeoutNanos,
                caller);
    }

    /** Writes one entry of a bulk put. */
    public void put(
            ClientRequest.BulkPut request,
            ClientRequest.BulkEntry entry,
            long sinceNanos,
            Requester requester,
            Caller caller) {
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
        context.accessListener().onPut(key);
        write(
                Trace.Kind.PUT,
                request,
                sinceNanos,
                requester,
                key,
                request.level(),
                false,
                cache,
                new WriteCall.Value(context.compressor().compress(key, entry.value()), entry.expiresAtMillis()),
                request.origin(),
                writeTimeoutNanos,
                caller);
    }

    /** Writes a tombstone. */
    public void delete(ClientRequest.Delete delete, long sinceNanos, Requester requester, Caller caller) {
        CacheSettings cache = context.settings().caches().get(delete.key().cache());
        Failure rejection = context.rejection(delete.key(), cache);
        if (rejection != null || cache == null) {
            caller.reject(delete.key(), rejection);
            return;
        }
        write(
                Trace.Kind.DELETE,
                delete,
                sinceNanos,
                requester,
                delete.key(),
                delete.level(),
                delete.sloppy(),
                cache,
                Cell.Tombstone::new,
                delete.origin(),
                writeTimeoutNanos,
                caller);
    }

    /** Sets the listener that receives the key and the result of each range tombstone that a clear has written. */
    public void setClearListener(BiConsumer<Key, Written> listener) {
        clearListener = listener;
    }

    /** Writes a range tombstone to each partition that this shard coordinates. */
    public void clear(ClientRequest.Clear clear, long sinceNanos, Requester requester, Consumer<Result> callback) {
        CacheSettings cache = context.settings().caches().getIncludingClosed(clear.cache());
        if (cache == null) {
            callback.accept(new Failed(QuorumFailures.unknownCache(clear.cache())));
            return;
        }
        Ring ring = context.environment().ring().current();
        int[] partitions = IntStream.range(0, ring.partitions())
                .filter(context.settings()::handlesPartition)
                .toArray();
        Consistency level = clear.level() == null ? cache.writeLevel() : clear.level();
        ClearResult result = new ClearResult(partitions.length, callback);
        for (int partition : partitions) {
            if (!clear.includes(partition)) {
                result.add(ClearResult.NOTHING_CLEARED);
                continue;
            }
            int first = ring.firstSlot(partition);
            Key key = RangeTombstone.key(cache.name(), first, first + ring.slotsPerPartition() - 1);
            write(
                    Trace.Kind.DELETE,
                    clear,
                    sinceNanos,
                    requester,
                    key,
                    context.plans().plan(first, cache).majorityLevel(level),
                    false,
                    cache,
                    RangeTombstone::cell,
                    clear.origin(),
                    Math.max(writeTimeoutNanos, PendingWrite.MAX_CLEAR_DELAY_NANOS),
                    Caller.of(requester.waits(), (part, trace) -> {
                        if (part instanceof Written written) {
                            clearListener.accept(key, written);
                        }
                        result.add(partition, part);
                    }));
        }
    }

    private void write(
            Trace.Kind kind,
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Key key,
            @Nullable Consistency requestedLevel,
            boolean sloppy,
            CacheSettings cache,
            WriteCall.Content content,
            @Nullable IdempotencyKey clientOrigin,
            long timeoutNanos,
            Caller caller) {
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        Consistency level = requestedLevel == null ? cache.writeLevel() : requestedLevel;
        Failure rejection = level.isSerial() && sloppy
                ? new Failure.BadRequest("level " + level + " cannot be combined with a sloppy quorum")
                : plan.rejection(level);
        if (rejection == null) {
            rejection = context.clockGate().writeRejection(level, plan);
        }
        if (rejection == null) {
            rejection = context.times().observe(clientOrigin);
        }
        if (rejection != null) {
            caller.reject(key, rejection);
            return;
        }
        long startedNanos = clientOrigin == null ? sinceNanos : context.now();
        long remainingNanos =
                Math.min(context.times().deadline(request.deadlineNanos(), clientOrigin) - startedNanos, timeoutNanos);
        WriteCall call = new WriteCall(
                kind,
                key,
                level,
                plan,
                startedNanos,
                startedNanos + remainingNanos,
                content,
                clientOrigin,
                requester,
                caller);
        if (isAtomic(call, sloppy)) {
            SerialWrite.start(context, atomics, call);
            return;
        }
        // This write is newer than any prepared ballot, so replicas would reject that ballot.
        atomics.dropPreparedBallot(key);
        new PendingWrite(context, call.startTrace(context), call, plan, sloppy).start();
    }

    /**
     * Returns whether a write runs through Paxos. The pages in a system cache need not, because they are immutable.
     */
    private static boolean isAtomic(WriteCall call, boolean isSloppy) {
        Key key = call.key();
        if (call.level().isSerial() || (call.kind() == Trace.Kind.DELETE && TagRecord.isKey(key))) {
            return true;
        }
        return call.plan().isLinearizable(call.level())
                && !isSloppy
                && !RangeTombstone.isKey(key)
                && !SystemCache.is(key.cache());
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
