package io.murmur.quorum;

import io.murmur.cluster.message.PeerCalls;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace;
import io.murmur.quorum.TraceRecorder.Caller;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Coordinator of clients' calls, which any node is for any call: it checks the request ({@link CallLimits}), finds the owners ({@link ReplicaPlans}), and starts a
 * {@link PendingWrite}, a {@link PendingRead} or a {@link CasProposer} for each key, which end by themselves.
 *
 * <p>A coordinator that is no owner has no copy of its own and is a coordinator like any other; there is no forwarding hop.
 */
final class Coordinator {

    /**
     * A clear is as many writes as there are partitions, which takes a node that has just started longer than one. But it must not come so late that
     * it takes what its caller has written since.
     */
    private static final long CLEAR_NANOS = Duration.ofSeconds(5).toNanos();

    final QuorumEnvironment environment;
    final QuorumSettings settings;
    final PeerCalls calls;
    final ReplicaPlans plans;
    final ReplicaRequests requests;
    final CallTimes times;
    final CallLimits limits;
    final HybridClock hybridClock;
    final QuorumCounters counters;
    final HedgeBudget hedgeBudget;
    final LateAcknowledgements lateAcknowledgements;
    final PreparedBallot.Kept leases = new PreparedBallot.Kept();
    final CasTurns turns = new CasTurns();
    final ReadRepairs repairs;
    final GroupChanges groups = new GroupChanges(this);
    final MemoryReads memoryReads;
    final WriteBatches writeBatches;
    final SlowCalls slowCalls;
    final long readTimeoutNanos;
    private final ClientReplies replies;
    private final Map<Key, CasProposer> changes = new HashMap<>();
    private final long writeTimeoutNanos;
    private int callsUnderWay;

    Coordinator(
            QuorumEnvironment environment,
            QuorumSettings settings,
            HybridClock hybridClock,
            Replica replica,
            QuorumCounters counters) {
        this.environment = environment;
        this.settings = settings;
        this.hybridClock = hybridClock;
        this.counters = counters;
        this.calls = environment.calls();
        this.plans = new ReplicaPlans(environment, settings.caches());
        this.requests = new ReplicaRequests(environment, replica, counters);
        this.times = new CallTimes(environment.clock(), environment.timers(), hybridClock);
        this.limits = new CallLimits(settings, counters);
        this.hedgeBudget = new HedgeBudget(settings.hedgeShare());
        this.lateAcknowledgements = new LateAcknowledgements(this, settings.maxPending());
        this.readTimeoutNanos = settings.readTimeout().toNanos();
        this.writeTimeoutNanos = settings.writeTimeout().toNanos();
        this.repairs = new ReadRepairs(readTimeoutNanos);
        this.slowCalls = new SlowCalls(settings.slowThreshold().toNanos());
        this.memoryReads = new MemoryReads(this, replica);
        this.writeBatches = new WriteBatches(this, replica);
        this.replies = new ClientReplies(environment, settings, slowCalls);
    }

    /** Calls on their way. */
    int pendingCalls() {
        return callsUnderWay;
    }

    void coordinate(ClientRequest request, long sinceNanos, Consumer<ClientReply> reply) {
        long id = request.id();
        switch (request) {
            case ClientRequest.Get get -> get(get, get.key(), get.level(), replies.one(id, get.traced(), reply));
            case ClientRequest.Put put ->
                put(
                        put,
                        sinceNanos,
                        put.key(),
                        put.value(),
                        put.timeToLiveMillis(),
                        put.level(),
                        put.sloppy(),
                        put.origin(),
                        replies.one(id, put.traced(), reply));
            case ClientRequest.Delete delete -> delete(delete, sinceNanos, replies.one(id, delete.traced(), reply));
            case ClientRequest.GetAll all -> getAll(all, reply);
            case ClientRequest.PutAll all -> putAll(all, sinceNanos, reply);
            case ClientRequest.Change asked -> change(asked, replies.one(id, asked.traced(), reply));
            case ClientRequest.Clear clear ->
                clear(
                        clear,
                        sinceNanos,
                        result -> reply.accept(new ClientReply.One(
                                id, environment.ring().current().epoch(), result)));
            case ClientRequest.ManageCache manage -> throw new IllegalStateException("no shard's: " + manage);
            case ClientRequest.GetKeys keys -> throw new IllegalStateException("no shard's: " + keys);
            case ClientRequest.GetChanges changes -> throw new IllegalStateException("no shard's: " + changes);
            case ClientRequest.GetRing ignored -> {
                Ring ring = environment.ring().current();
                reply.accept(new ClientReply.RingReply(
                        id, ring.epoch(), ring, environment.clock().wallMillis()));
            }
        }
    }

    private void getAll(ClientRequest.GetAll all, Consumer<ClientReply> reply) {
        List<Key> keys = all.keys();
        MultiKeyReply batch = replies.batch(all.id(), keys.size(), reply);
        environment.storage().expect(keys);
        for (int i = 0; i < keys.size(); i++) {
            get(all, keys.get(i), all.level(), batch.entry(i));
        }
    }

    private void putAll(ClientRequest.PutAll all, long sinceNanos, Consumer<ClientReply> reply) {
        List<ClientRequest.Entry> entries = all.entries();
        MultiKeyReply batch = replies.batch(all.id(), entries.size(), reply);
        for (int i = 0; i < entries.size(); i++) {
            ClientRequest.Entry entry = entries.get(i);
            put(
                    all,
                    sinceNanos,
                    entry.key(),
                    entry.value(),
                    all.timeToLiveMillis(),
                    all.level(),
                    all.sloppy(),
                    all.origin(),
                    batch.entry(i));
        }
    }

    private void get(ClientRequest request, Key key, @Nullable Level asked, Caller caller) {
        CacheSettings cache = settings.caches().get(key.cache());
        Failure refusal = limits.refusal(key, cache, callsUnderWay);
        if (refusal != null || cache == null) {
            fail(caller, refusal, key);
            return;
        }
        Level level = asked == null ? cache.readLevel() : asked;
        if (level.equals(Level.ANY)) {
            fail(caller, new Failure.BadRequest("level ANY is for writes; read at ONE or above"), key);
            return;
        }
        writeBatches.sendBeforeReading(key);
        ReplicaPlan placement = plans.placement(key, cache.replicas());
        boolean isSampled =
                ReadCall.asksOneAlone(level) && environment.random().nextDouble() < settings.backgroundRepairShare();
        boolean isUse = !(request instanceof ClientRequest.GetAll all) || all.isUse();
        CasProposer underway = changes.isEmpty() ? null : changes.get(key);
        if (underway == null
                && !(isSampled || needsTrack(request))
                && memoryReads.take(key, level, placement, request.deadlineNanos(), isUse, caller)) {
            return;
        }
        TraceRecorder track =
                track(Trace.Kind.GET, now(), request.deadlineNanos(), key, level, placement, readTimeoutNanos, caller);
        PendingRead read = new PendingRead(new ReadCall(this, track, placement, isSampled, isUse));
        CasCall<?> before = underway == null ? null : underway.last();
        if (before == null) {
            read.start();
        } else {
            read.startBehind(before);
        }
    }

    private void put(
            ClientRequest request,
            long sinceNanos,
            Key key,
            byte[] value,
            long timeToLiveMillis,
            @Nullable Level asked,
            boolean sloppy,
            @Nullable Origin given,
            Caller caller) {
        CacheSettings cache = settings.caches().get(key.cache());
        Failure refusal = limits.refusal(key, cache, callsUnderWay);
        if (refusal == null) {
            refusal = limits.refusal(key.cache(), value, timeToLiveMillis);
        }
        if (refusal != null || cache == null) {
            fail(caller, refusal, key);
            return;
        }
        counters.written(key);
        // From when the write began, so that it has one expiry however often it is sent.
        long expiresAtMillis = CallLimits.expiry(
                timeToLiveMillis,
                cache.timeToLive(),
                given == null
                        ? environment.clock().wallMillis()
                        : given.version().wallMillis());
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

    private void delete(ClientRequest.Delete delete, long sinceNanos, Caller caller) {
        CacheSettings cache = settings.caches().get(delete.key().cache());
        Failure refusal = limits.refusal(delete.key(), cache, callsUnderWay);
        if (refusal != null || cache == null) {
            fail(caller, refusal, delete.key());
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
    private void clear(ClientRequest.Clear clear, long sinceNanos, Consumer<Result> then) {
        CacheSettings cache = settings.caches().getToClear(clear.cache());
        if (cache == null) {
            then.accept(new Failed(Replica.unknownCache(clear.cache())));
            return;
        }
        Ring ring = environment.ring().current();
        int[] partitions =
                IntStream.range(0, ring.partitions()).filter(settings::isOwn).toArray();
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
                        slowCalls.addIfSlow(track);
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
        ReplicaPlan placement = plans.placement(key, cache.replicas());
        Level level = asked == null ? cache.writeLevel() : asked;
        Failure refusal = level.equals(Level.SERIAL) && sloppy
                ? new Failure.BadRequest("level SERIAL is for owners alone; nobody can stand in for them")
                : times.observe(given);
        if (refusal != null) {
            fail(caller, refusal, key);
            return;
        }
        long startedNanos = given == null ? sinceNanos : now();
        long leftNanos = Math.min(times.deadline(request.deadlineNanos(), given) - startedNanos, timeoutNanos);
        WriteCall call = new WriteCall(
                kind,
                key,
                level,
                placement,
                startedNanos,
                startedNanos + leftNanos,
                content,
                times.aged(given),
                caller);
        if (level.equals(Level.SERIAL)) {
            Cell cell = content.of(call.origin(hybridClock).version());
            TraceRecorder track = call.track(this);
            change(track, placement, SerialWrite.of(cell), new SerialWrite(this, track, cell.version()), call.given());
            return;
        }
        // It is newer than the ballot promised ahead, which would only be refused.
        leases.drop(key);
        if (sloppy || needsTrack(request) || !writeBatches.take(call)) {
            writeBatches.send();
            call.start(this, sloppy);
        }
    }

    private boolean needsTrack(ClientRequest request) {
        return slowCalls.isSlow(0)
                || (request instanceof ClientRequest.Get get && get.traced())
                || (request instanceof ClientRequest.Put put && put.traced())
                || (request instanceof ClientRequest.Delete delete && delete.traced());
    }

    /** @param sinceNanos from when its time counts */
    TraceRecorder track(
            Trace.Kind kind,
            long sinceNanos,
            long askedNanos,
            Key key,
            Level level,
            ReplicaPlan placement,
            long timeoutNanos,
            Caller caller) {
        long deadline = sinceNanos + Math.min(askedNanos - sinceNanos, timeoutNanos);
        return new TraceRecorder(this, kind, key, level, placement, sinceNanos, deadline, caller);
    }

    long now() {
        return environment.clock().monotonicNanos();
    }

    /** An atomic operation. */
    <R> void change(
            Key key,
            long sinceNanos,
            long deadlineNanos,
            ChangeFunction<R> change,
            @Nullable Origin origin,
            Consumer<CasOutcome<R>> then) {
        CacheSettings cache = settings.caches().get(key.cache());
        // Others wait for what has begun to be ended, however many they are.
        Failure refusal = limits.refusal(key, cache, GroupSteps.isUrgent(change) ? 0 : callsUnderWay);
        if (refusal != null || cache == null) {
            then.accept(new CasOutcome.Failed<>(refusal == null ? Replica.unknownCache(key.cache()) : refusal));
            return;
        }
        ReplicaPlan placement = plans.placement(key, cache.replicas());
        OperationCaller<R> operation = new OperationCaller<>(slowCalls, then);
        TraceRecorder track = track(
                Trace.Kind.CHANGE,
                sinceNanos,
                deadlineNanos,
                key,
                Level.SERIAL,
                placement,
                writeTimeoutNanos,
                operation);
        change(track, placement, change, operation.of(track, counters), times.aged(origin));
    }

    /** An atomic operation of a client. */
    private void change(ClientRequest.Change asked, Caller caller) {
        Key key = asked.key();
        CacheSettings cache = settings.caches().get(key.cache());
        Failure refusal = limits.refusal(key, cache, callsUnderWay);
        if (refusal == null) {
            refusal = limits.refusal(asked.operation());
        }
        if (refusal != null || cache == null) {
            fail(caller, refusal, key);
            return;
        }
        ReplicaPlan placement = plans.placement(key, cache.replicas());
        long deadlineNanos = times.deadline(asked.deadlineNanos(), asked.origin());
        TraceRecorder track =
                track(Trace.Kind.CHANGE, now(), deadlineNanos, key, Level.SERIAL, placement, writeTimeoutNanos, caller);
        change(
                track,
                placement,
                new ClientOperation(asked.operation(), cache.timeToLive()),
                new CasCall.Told<ClientOperation.Answer>() {
                    @Override
                    public void done(
                            ClientOperation.Answer answer, @Nullable Version version, int holders, int required) {
                        counters.changes++;
                        track.heldBy(holders);
                        track.end(answer.result(version));
                    }

                    @Override
                    public void failed(Failure failure) {
                        counters.changesFailed++;
                        track.end(new Failed(failure));
                    }
                },
                times.aged(asked.origin()));
    }

    /** An atomic operation of a call that has begun: with those of the same key that are under way. */
    <R> void change(
            TraceRecorder track,
            ReplicaPlan placement,
            ChangeFunction<R> change,
            CasCall.Told<R> told,
            @Nullable Origin origin) {
        CasCall<R> call = new CasCall<>(track, change, told, origin);
        Failure drift = times.observe(origin);
        if (drift != null) {
            call.fail(drift);
            return;
        }
        writeBatches.send();
        CasProposer underway = changes.get(track.key);
        if (underway == null) {
            CasProposer first = new CasProposer(this, track.key, placement, call);
            changes.put(track.key, first);
            first.begin();
        } else if (underway.isFull() && !call.isUrgent()) {
            counters.overloaded++;
            call.fail(new Failure.Overloaded(CasQueue.MOST + " operations on one key wait at the coordinator"));
        } else {
            counters.changesCombined++;
            underway.add(call);
        }
    }

    /** All operations on the key that were under way have been answered. */
    void ended(CasProposer change) {
        changes.remove(change.key(), change);
    }

    private static void fail(Caller caller, @Nullable Failure refusal, Key key) {
        caller.answer(new Failed(refusal == null ? Replica.unknownCache(key.cache()) : refusal), null);
    }

    /** A call is pending from here on. */
    void begun() {
        callsUnderWay++;
    }

    /** A call without a track is about to be answered, or to get one. */
    void ended() {
        callsUnderWay--;
    }

    /** A call has been answered, or is about to be. */
    void ended(TraceRecorder call) {
        ended();
        if (slowCalls.isSlow(call.tookNanos())) {
            counters.slowCalls++;
        }
    }

    /** The last calls that were slow, the latest first. What is left of them, as late answers, goes on to be noted. */
    List<Trace> slow() {
        return slowCalls.latestFirst().stream().map(TraceRecorder::trace).toList();
    }

    /** A newer ring has been adopted: whatever it makes outdated is routed again, without waiting for refusals. */
    void ringChanged() {
        plans.ringChanged();
        writeBatches.releaseAll();
        calls.forEach(Pending.class, Pending::ringChanged);
    }
}
