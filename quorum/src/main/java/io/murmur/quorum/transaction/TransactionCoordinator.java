package io.murmur.quorum.transaction;

import com.google.common.base.Suppliers;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Countdown;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.RecentSet;
import io.murmur.quorum.paxos.TransactionStep;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Requester;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the transactions of one shard, on keys of any shards and nodes
 * (docs/design/transactions.md#commit-protocol). Confined to the shard's thread.
 *
 * <p>A request joins a {@link Transaction} that is still waiting for the lock on one of its keys, or else a
 * {@linkplain GroupCommit group}, or starts a transaction. Contention and load therefore produce batches. To make them
 * larger, a request for a contended key moves to that key's shard.
 *
 * <p>A request for a partition that does not respond waits outside transactions, so that it blocks no other keys.
 */
public final class TransactionCoordinator {

    /** Completes when a majority has answered for a key. */
    static final TransactionStep<Boolean> PROBE = (current, wallMillis) -> new UpdateFunction.Update.Keep<>(true);

    private final CallContext context;
    private final Supplier<TransactionRouter> router;
    private final DecisionRecords decisions;
    private final Releases releases;
    private final GroupCommit groups;
    private MemoryQuota lockedValues;
    private final RecentSet<Key> contendedKeys;

    /** The keys on which an optimistic attempt is likely to fail, because other nodes use them too. */
    private final RecentSet<Key> pessimisticKeys;

    /** Distinguishes this shard's versions from those that other shards issue for the same key at the same time. */
    private final Supplier<NodeId> identity;

    /** The batches that requests can still join, by key. */
    private final Map<Key, TransactionBatch> joinable = new HashMap<>();

    /** The requests that wait until a partition responds, by partition. */
    private final Map<Integer, List<TransactionCall<?>>> awaitingPartition = new HashMap<>();

    /** The replicas that have not voted since a transaction stopped waiting for them. */
    private final Set<NodeId> lateVoters = new HashSet<>();

    /** Creates the coordinator of one shard's transactions. */
    public TransactionCoordinator(CallContext context, Supplier<TransactionRouter> router) {
        this.context = context;
        this.router = router;
        RandomGenerator random = context.environment().random();
        this.identity = Suppliers.memoize(() -> NodeId.ofTransactions(random.nextLong()));
        this.decisions = new DecisionRecords(this);
        this.groups = new GroupCommit(this);
        long maxBytes = HeapShare.maxCommandBytes(context.settings().heapBytes());
        this.lockedValues = MemoryQuota.forCommands(maxBytes / 4, maxBytes);
        this.releases = new Releases(context);
        context.replica().voting().setRecovery(this::recover);
        this.pessimisticKeys = new RecentSet<>(context);
        this.contendedKeys = new RecentSet<>(context);
    }

    /** Uses the memory quota of another shard of this node. Call it before the first request. */
    public void shareMemoryWith(TransactionCoordinator other) {
        lockedValues = other.lockedValues;
    }

    /** Returns the key on whose shard a request should run, or null if this shard is as good as any. */
    public @Nullable Key preferredShard(AtomicRequest.Transaction<?> request) {
        Key first = null;
        for (Key key : request.keys()) {
            if (contendedKeys.contains(key) && (first == null || key.compareTo(first) < 0)) {
                first = key;
            }
        }
        return first;
    }

    /** Runs a request on this shard. Calls {@code callback} exactly once, possibly before returning. */
    public <R> void submit(AtomicRequest.Transaction<R> request, Consumer<CasOutcome<R>> callback) {
        Failure rejection = context.limits().overload(context.pendingCalls());
        if (rejection != null) {
            callback.accept(new CasOutcome.Failed<>(rejection));
            return;
        }
        // Convert the level, because an operation on one key can arrive with a non-serial level such as QUORUM.
        Consistency level = request.level().isSerial()
                ? request.level()
                : plan(request.keys().getFirst()).paxosLevel(request.level());
        TransactionCall<R> call = new TransactionCall<>(context, request, level, stamp(), callback);
        if (admit(call) && !tryJoin(call) && !groups.tryAdd(call)) {
            new Transaction(this, List.of(call), true).start();
        }
    }

    /**
     * Runs requests of one level again after a delay, once none of their functions is running.
     *
     * @param mayShare whether they may join the transaction of other requests; if false, other requests cannot starve them
     */
    void resubmit(List<TransactionCall<?>> calls, Duration delay, boolean mayShare) {
        Runnable onIdle =
                Countdown.of(calls.size(), () -> context.timers().after(delay, () -> submit(calls, mayShare)));
        calls.forEach(call -> call.whenIdle(onIdle));
    }

    private void submit(List<TransactionCall<?>> calls, boolean mayShare) {
        List<TransactionCall<?>> remaining = new ArrayList<>();
        for (TransactionCall<?> call : calls) {
            if (!call.isCompleted() && admit(call) && !(mayShare && tryJoin(call))) {
                remaining.add(call);
            }
        }
        if (!remaining.isEmpty()) {
            new Transaction(this, remaining, mayShare).start();
        }
    }

    /** Returns true if a request can run now. Otherwise fails it, or lets it wait for a partition. */
    private boolean admit(TransactionCall<?> call) {
        if (call.keys().size() > TransactionFunction.MAX_KEYS) {
            call.fail(TransactionCall.TOO_MANY_KEYS);
            return false;
        }
        for (Key key : call.keys()) {
            Failure rejection = rejection(key, call.level());
            if (rejection != null) {
                call.fail(rejection);
                return false;
            }
            ReplicaPlan plan = plan(key);
            if (isAwaiting(plan) || !context.plans().isAvailable(plan, plan.paxosLevel(call.level()))) {
                awaitPartition(key, call);
                return false;
            }
        }
        return true;
    }

    /** Returns why no transaction may use a key, or null if one may. */
    @Nullable
    Failure rejection(Key key, Consistency level) {
        Failure rejection =
                context.limits().rejection(key, context.settings().caches().get(key.cache()), 0);
        if (rejection != null) {
            return rejection;
        }
        ReplicaPlan plan = plan(key);
        return context.clockGate().writeRejection(plan.paxosLevel(level), plan);
    }

    private boolean tryJoin(TransactionCall<?> call) {
        for (Key key : call.keys()) {
            TransactionBatch open = joinable.get(key);
            if (open != null && open.tryAdd(call)) {
                return true;
            }
        }
        return false;
    }

    private void recover(VoteHeader vote, Consumer<@Nullable Boolean> callback) {
        new VoteRecovery(this, vote, callback).start();
    }

    /** Returns whether requests wait for a partition to respond. */
    boolean isAwaiting(ReplicaPlan plan) {
        return !awaitingPartition.isEmpty() && awaitingPartition.containsKey(plan.partition());
    }

    /** Runs a request again once a majority has answered for a key, or fails it if none does. */
    void awaitPartition(Key key, TransactionCall<?> call) {
        int partition = context.ring().partitionOf(key.slot());
        List<TransactionCall<?>> waiting = awaitingPartition.computeIfAbsent(partition, ignored -> new ArrayList<>());
        waiting.add(call);
        call.awaitPartition();
        if (waiting.size() > 1) {
            return;
        }
        update(key, call.level(), PROBE, WaitRecorder.NONE, outcome -> {
            awaitingPartition.remove(partition);
            for (TransactionCall<?> each : waiting) {
                if (outcome instanceof CasOutcome.Failed<Boolean> failed
                        && each.level().equals(call.level())) {
                    each.fail(failed.failure());
                } else {
                    resubmit(List.of(each), Duration.ZERO, true);
                }
            }
        });
    }

    /** Runs an atomic operation on the shard of its key, within the write timeout. */
    <R> void update(
            Key key, Consistency level, UpdateFunction<R> step, WaitRecorder waits, Consumer<CasOutcome<R>> callback) {
        long now = context.now();
        long deadlineNanos = now + context.settings().writeTimeout().toNanos();
        router().submit(
                        key,
                        new AtomicRequest.OneKey<>(
                                key, level, now, deadlineNanos, null, Requester.unknown(waits), step),
                        callback);
    }

    /** Returns a version that is unique in the cluster. */
    Version stamp() {
        return new Version(context.hybridClock().stamp().timestamp(), identity.get());
    }

    /** Returns the replicas of a key. If its cache has been dropped, they reject the requests. */
    ReplicaPlan plan(Key key) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        return context.plans().plan(key, cache == null ? 1 : cache.replicas());
    }

    /** Stores hints instead of waiting for the replicas that have not acknowledged a commit. */
    public void hintLateReplicas() {
        releases.endAll();
    }

    /** Returns the number of transactions whose outcome some live replica has yet to acknowledge. */
    public int unfinished() {
        return releases.size();
    }

    CallContext context() {
        return context;
    }

    TransactionRouter router() {
        return router.get();
    }

    Map<Key, TransactionBatch> joinable() {
        return joinable;
    }

    /** Returns the quota for the values that the keys of this node's transactions hold. */
    MemoryQuota lockedValues() {
        return lockedValues;
    }

    GroupCommit groups() {
        return groups;
    }

    DecisionRecords decisions() {
        return decisions;
    }

    RecentSet<Key> contendedKeys() {
        return contendedKeys;
    }

    RecentSet<Key> pessimisticKeys() {
        return pessimisticKeys;
    }

    Releases releases() {
        return releases;
    }

    Set<NodeId> lateVoters() {
        return lateVoters;
    }
}
