package io.murmur.datatypes.operation;

import io.murmur.datatypes.operation.InteractiveTransaction.Call;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.page.Workers;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.Loop;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Commits the transactions of Java clients, on keys of any shards (docs/design/transactions.md#java-transactions). Use
 * it only on its shard's event loop.
 */
public final class CommitCoordinator {

    private final Loop loop;
    private final Clock clock;
    private final RingSource rings;
    private final Supplier<String> localRegion;
    private final QuorumSettings settings;
    private final CallLimits limits;
    private final PageStore store;
    private final Map<Long, InteractiveTransaction.Pause> pauses = new ConcurrentHashMap<>();

    public CommitCoordinator(
            Loop loop,
            Clock clock,
            RingSource rings,
            Supplier<String> localRegion,
            QuorumSettings settings,
            CallLimits limits,
            PageStore store) {
        this.loop = loop;
        this.clock = clock;
        this.rings = rings;
        this.localRegion = localRegion;
        this.settings = settings;
        this.limits = limits;
        this.store = store;
    }

    /**
     * Runs a commit, and calls {@code reply} once.
     *
     * @param sinceNanos the arrival time of the request, on the monotonic clock
     */
    public void coordinate(Commit commit, long sinceNanos, Requester requester, Consumer<Result> reply) {
        run(
                commit,
                sinceNanos,
                requester,
                reply,
                (record, executor) -> new CommitTask(
                        commit,
                        record,
                        new StagedKey.Environment(settings, limits, executor, clock.wallMillis()),
                        executor::unpin));
    }

    /** Returns the value or tombstone of a key that is locked under a {@link Commit#lockId}, or null. Thread-safe. */
    public @Nullable Cell lockedCell(long lockId, Key key) {
        InteractiveTransaction.Pause pause = pauses.get(lockId);
        return pause == null ? null : pause.cell(key);
    }

    /** Runs a view's union, intersection or difference of sets, like a commit of one step. */
    public void combineSets(ClientRequest.View request, long sinceNanos, Requester requester, Consumer<Result> reply) {
        Failure rejection = CombinationTask.rejection(request, settings);
        if (rejection != null) {
            reply.accept(new ClientReply.Failed(rejection));
            return;
        }
        Commit commit = new Commit(
                request.id(),
                request.epoch(),
                request.deadlineNanos(),
                List.of(new ClientRequest.Step(request, null)),
                Objects.requireNonNull(request.level()),
                CombinationTask.commitId(request),
                request.origin(),
                Commit.NO_LOCKS);
        run(
                commit,
                sinceNanos,
                requester,
                reply,
                (record, executor) ->
                        new CombinationTask(request, record, executor, settings, store.maxElementsRead()));
    }

    /** Returns a failure if a commit or a script starts too far in the future, and otherwise null. Thread-safe. */
    public @Nullable Failure rejection(IdempotencyKey origin) {
        long excessMillis =
                origin.startMillis() - clock.wallMillis() - CompletionRecord.maxLeadMillis(settings.maxClockDrift());
        return excessMillis > 0 ? new Failure.ClockDrift(excessMillis, Failure.Effect.NONE) : null;
    }

    /** Returns the record of a script that may write, and has no {@link #rejection}. Thread-safe. */
    public ScriptRecord recordOf(ClientRequest.Script script) {
        byte[] firstKey =
                script.keyNames().isEmpty() ? new byte[0] : script.keyNames().getFirst();
        return new ScriptRecord(CompletionRecord.of(
                script,
                Objects.requireNonNull(script.commitId()),
                new Key(script.cache(), firstKey),
                rings.current(),
                localRegion.get(),
                settings.maxClockDrift()));
    }

    /** The function of a commit's transaction. */
    interface Task extends TransactionRun.Task<Result> {
        /** Returns all keys that a run can use. */
        List<Key> keys();
    }

    private void run(
            Commit commit,
            long sinceNanos,
            Requester requester,
            Consumer<Result> reply,
            BiFunction<@Nullable CompletionRecord, AtomicExecutor, Task> newTask) {
        CommitId id = commit.commitId();
        IdempotencyKey origin = commit.origin();
        CompletionRecord record;
        // Only a write needs a completion record, and a user who may only read must not be able to store one.
        if (id != null && origin != null && commit.requests().stream().anyMatch(ClientRequest.OneKey::isWrite)) {
            Failure rejection = rejection(origin);
            if (rejection != null) {
                reply.accept(new ClientReply.Failed(rejection));
                return;
            }
            record = CompletionRecord.of(commit, rings.current(), localRegion.get(), settings.maxClockDrift());
        } else {
            record = null;
        }
        List<Key> keys = commit.keys();
        Function<AtomicExecutor, Call> newCall = executor -> {
            executor.setPublisher(keys.isEmpty() ? null : requester.publisher(keys.getFirst()));
            return new Call(commit, newTask.apply(record, executor), reply);
        };
        InteractiveTransaction.Pause pause = pauses.get(commit.lockId());
        if (pause == null || !pause.tryResume(newCall)) {
            AtomicExecutor executor = store.newOperation(loop, requester.waits());
            start(newCall.apply(executor), executor, sinceNanos);
        }
    }

    private void start(Call call, AtomicExecutor executor, long sinceNanos) {
        Commit commit = call.commit();
        InteractiveTransaction interactive = commit.lockId() == Commit.NO_LOCKS
                ? null
                : new InteractiveTransaction(loop, clock, executor, pauses, call, sinceNanos);
        Consumer<Result> reply = interactive == null ? call.reply() : interactive::complete;
        executor.runFor(new WaitingClient(interactive == null ? commit::deadlineNanos : interactive::deadlineNanos));
        executor.transact(
                call.task().keys(),
                commit.level(),
                sinceNanos,
                commit.deadlineNanos(),
                interactive == null ? call.task() : interactive,
                outcome -> reply.accept(ViewCoordinator.resultOf(outcome)));
    }

    /**
     * The client of a commit. The commit may start at any time before its deadline, because its
     * {@link CompletionRecord} detects whether the client has retried it elsewhere.
     */
    private final class WaitingClient implements AtomicExecutor.Caller {
        private final LongSupplier deadlineNanos;

        WaitingClient(LongSupplier deadlineNanos) {
            this.deadlineNanos = deadlineNanos;
        }

        @Override
        public boolean isClientWaiting() {
            return deadlineNanos.getAsLong() - clock.monotonicNanos() > 0;
        }

        /**
         * Returns the event loop itself, because a {@link CommitTask} works in short runs and needs no worker thread.
         * The timer lets the loop poll its sockets between two runs.
         */
        @Override
        public Workers workers() {
            return run -> loop.execute(() -> loop.timers().after(Duration.ZERO, run));
        }
    }
}
