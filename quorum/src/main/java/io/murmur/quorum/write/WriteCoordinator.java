package io.murmur.quorum.write;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the puts, deletes and clears that one shard coordinates: in a {@link WriteBatch} where possible, as an atomic
 * operation at level SERIAL, otherwise as a {@link PendingWrite}.
 */
public final class WriteCoordinator {

    /**
     * A clear is as many writes as there are partitions, which takes a node that has just started longer than one. But it must not come so late that
     * it takes what its caller has written since.
     */
    private static final long CLEAR_NANOS = Duration.ofSeconds(5).toNanos();

    private final CallContext context;
    private final Replica replica;
    private final CasCoordinator atomics;
    private final WriteBatches batches;
    private final long writeTimeoutNanos;

    /** @param sendReads sends the open read batches, which a write must not overtake */
    public WriteCoordinator(CallContext context, Replica replica, CasCoordinator atomics, Runnable sendReads) {
        this.context = context;
        this.replica = replica;
        this.atomics = atomics;
        this.batches = new WriteBatches(context, replica, sendReads);
        this.writeTimeoutNanos = context.settings().writeTimeout().toNanos();
    }

    /**
     * Writes one value of a request.
     *
     * @param asked null for the write level of the cache
     * @param given the identity of the write if its client may retry it, otherwise null
     */
    public void put(
            ClientRequest request,
            long sinceNanos,
            Key key,
            byte[] value,
            long timeToLiveMillis,
            @Nullable Level asked,
            boolean sloppy,
            @Nullable Origin given,
            Caller caller) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure refusal = context.refusal(key, cache);
        if (refusal == null) {
            refusal = context.limits().refusal(key.cache(), value, timeToLiveMillis);
        }
        if (refusal != null || cache == null) {
            caller.reject(key, refusal);
            return;
        }
        context.accessListener().onPut(key);
        // From when the write began, so that it has one expiry however often it is sent.
        long expiresAtMillis = CallLimits.expiry(
                timeToLiveMillis,
                cache.timeToLive(),
                given == null ? context.wallMillis() : given.version().wallMillis());
        write(
                Trace.Kind.PUT,
                request,
                sinceNanos,
                key,
                asked,
                sloppy,
                cache,
                new WriteCall.Value(value, expiresAtMillis),
                given,
                writeTimeoutNanos,
                caller);
    }

    /** Writes a tombstone. */
    public void delete(ClientRequest.Delete delete, long sinceNanos, Caller caller) {
        CacheSettings cache = context.settings().caches().get(delete.key().cache());
        Failure refusal = context.refusal(delete.key(), cache);
        if (refusal != null || cache == null) {
            caller.reject(delete.key(), refusal);
            return;
        }
        write(
                Trace.Kind.DELETE,
                delete,
                sinceNanos,
                delete.key(),
                delete.level(),
                delete.sloppy(),
                cache,
                Cell.Tombstone::new,
                delete.origin(),
                writeTimeoutNanos,
                caller);
    }

    /** Writes a mark into each partition whose calls this shard coordinates. */
    public void clear(ClientRequest.Clear clear, long sinceNanos, Consumer<Result> then) {
        CacheSettings cache = context.settings().caches().getToClear(clear.cache());
        if (cache == null) {
            then.accept(new Failed(QuorumFailures.unknownCache(clear.cache())));
            return;
        }
        Ring ring = context.environment().ring().current();
        int[] partitions = IntStream.range(0, ring.partitions())
                .filter(context.settings()::isOwn)
                .toArray();
        ClearResult result = new ClearResult(partitions.length, then);
        for (int partition : partitions) {
            int first = ring.firstSlot(partition);
            write(
                    Trace.Kind.DELETE,
                    clear,
                    sinceNanos,
                    ClearMark.key(cache.name(), first, first + ring.slotsPerPartition() - 1),
                    Level.QUORUM,
                    false,
                    cache,
                    ClearMark::cell,
                    clear.origin(),
                    CLEAR_NANOS,
                    (part, track) -> {
                        context.slowCalls().addIfSlow(track);
                        result.add(part);
                    });
        }
    }

    private void write(
            Trace.Kind kind,
            ClientRequest request,
            long sinceNanos,
            Key key,
            @Nullable Level asked,
            boolean sloppy,
            CacheSettings cache,
            WriteCall.Content content,
            @Nullable Origin given,
            long timeoutNanos,
            Caller caller) {
        ReplicaPlan placement = context.plans().placement(key, cache.replicas());
        Level level = asked == null ? cache.writeLevel() : asked;
        Failure refusal = level.equals(Level.SERIAL) && sloppy
                ? new Failure.BadRequest("level SERIAL is for owners alone; nobody can stand in for them")
                : context.clockGate().writeRefusal(level, placement);
        if (refusal == null) {
            refusal = context.times().observe(given);
        }
        if (refusal != null) {
            caller.reject(key, refusal);
            return;
        }
        long startedNanos = given == null ? sinceNanos : context.now();
        long leftNanos =
                Math.min(context.times().deadline(request.deadlineNanos(), given) - startedNanos, timeoutNanos);
        WriteCall call = new WriteCall(
                kind,
                key,
                level,
                placement,
                startedNanos,
                startedNanos + leftNanos,
                content,
                context.times().aged(given),
                caller);
        if (level.equals(Level.SERIAL)) {
            Cell cell = content.of(call.origin(context.hybridClock()).version());
            TraceRecorder track = call.track(context);
            atomics.change(
                    track,
                    placement,
                    SerialWrite.of(cell),
                    new SerialWrite(context.counters(), track, cell.version()),
                    call.given());
            return;
        }
        // It is newer than the ballot promised ahead, which would only be refused.
        atomics.dropPreparedBallot(key);
        if (sloppy || context.needsTrack(request) || !batches.take(call)) {
            batches.send();
            call.start(context, sloppy);
        }
    }

    /** Sends a cell to the live replicas in {@code plan}, without waiting for replies, retrying or storing hints. */
    public void writeUnacknowledged(Key key, Cell cell, ReplicaPlan plan) {
        QuorumEnvironment environment = context.environment();
        int alive = context.plans().alive(plan);
        for (int place = 0; place < plan.size(); place++) {
            PeerRequest.Write write = new PeerRequest.Write(
                    context.calls().nextId(), plan.epoch(), context.now() + writeTimeoutNanos, key, cell);
            if (place == plan.self()) {
                replica.handle(environment.self(), write, ignored -> {});
            } else if ((alive & (1 << place)) != 0) {
                environment.network().send(plan.node(place), write);
            }
        }
    }

    /** Sends the open read and write batches now. */
    public void sendBatches() {
        batches.send();
    }

    /** Sends the open write batch if it contains {@code key}. */
    public void sendBeforeReading(Key key) {
        batches.sendBeforeReading(key);
    }

    /** Dissolves all batches: each write continues individually, with its own trace. */
    public void releaseBatches() {
        batches.releaseAll();
    }
}
