package io.murmur.redis.keyspace;

import com.google.common.collect.Iterables;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.KeyKind;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.CommitMessages;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.redis.pubsub.KeyspaceNotifier;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandWorkerPool;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Implements the keyspace with requests to the cluster, and reports the changes to subscribers. */
public final class ClusterKeyspace implements Keyspace {

    /**
     * Minimum timeout for listing keys or clearing a cache. These requests can touch thousands of cells, and many run
     * concurrently.
     */
    private static final long MIN_BULK_TIMEOUT_NANOS = 5_000_000_000L;

    /** How long one request keeps the pages of a collection that is being read. */
    private static final Duration RETENTION = Duration.ofMinutes(1);

    private static final String DELETE_WITHOUT_MAJORITY = "delete without a majority: MURMUR LEVEL WRITE one";

    private final DataBackend data;
    private final Clock clock;
    private final CommandTimes times = new CommandTimes();
    private final NodeId self;
    private final long readTimeoutNanos;
    private final long writeTimeoutNanos;
    private final Limits limits;
    private final Channels channels;
    private final KeyspaceNotifier notifier;

    public ClusterKeyspace(DataBackend data, NodeInfo node, Channels channels) {
        this.data = data;
        this.clock = node.clock();
        this.self = node.profile().id();
        this.readTimeoutNanos = node.profile().readTimeout().toNanos();
        this.writeTimeoutNanos = node.profile().writeTimeout().toNanos();
        this.limits = node.profile().limits();
        this.channels = channels;
        this.notifier = new KeyspaceNotifier(channels::publish);
    }

    /** Returns the publisher of keyspace notifications. */
    KeyspaceNotifier notifier() {
        return notifier;
    }

    boolean hasBlockedCommand(Key key) {
        return data.waiters().hasBlockedCommand(key);
    }

    Channels channels() {
        return channels;
    }

    /** Returns the notifications of a change that has not been committed yet. */
    private CommitMessages notifications(CommandCall call, Key key, @Nullable KeyChange change) {
        CommitMessages messages = new CommitMessages(channels);
        messages.notifier().changed(call, key.bytes(), change);
        return messages;
    }

    /** Returns a function that creates the notifications of each run of an operation. */
    private Function<@Nullable KeyChange, CommitMessages> notifying(CommandCall call, Key key, AtomicExecutor runs) {
        return change -> {
            CommitMessages messages = notifications(call, key, change);
            runs.setPublisher(messages.ifAny());
            return messages;
        };
    }

    @Override
    public long leadMillis() {
        return clock.leadMillis();
    }

    @Override
    public long wallMillis(CommandCall call) {
        PipelineSnapshot snapshot = call.snapshot();
        return snapshot != null && snapshot.size() > 0 ? snapshot.wallMillis() : clock.wallMillis();
    }

    @Override
    public long wallMicros(CommandCall call) {
        return times.notBefore(clock.wallMicros());
    }

    /**
     * Returns the time of a transaction or script, in microseconds.
     *
     * @param wallMillis the time of its run
     * @param arrivalNanos when it arrived, on the monotonic clock
     * @param runNanos when its run started
     */
    long uniqueMicros(long wallMillis, long arrivalNanos, long runNanos) {
        long nowNanos = clock.monotonicNanos();
        long nowMicros = clock.wallMicros();
        List<Member> members = data.ring().members();
        int position =
                Math.max(0, Iterables.indexOf(members, member -> member.id().equals(self)));
        long earliest = CommandTimes.earliest(
                wallMillis, nowMicros - (nowNanos - arrivalNanos) / 1000, nowMicros - (nowNanos - runNanos) / 1000);
        return times.next(earliest, position, members.size());
    }

    /** Returns a key that a command is about to access in the cluster. */
    private Key key(CommandCall call, byte[] bytes) {
        if (call.snapshot() != null) {
            call.snapshot().discard();
        }
        CommandException.checkKey(bytes, limits);
        return call.keyKind() == KeyKind.ENTRY
                ? call.session().key(call.cache().name(), bytes)
                : new Key(call.cache().name(), call.keyKind(), bytes);
    }

    List<Key> keys(CommandCall call, List<byte[]> arguments) {
        List<Key> keys = new ArrayList<>(arguments.size());
        for (byte[] bytes : arguments) {
            keys.add(key(call, bytes));
        }
        return keys;
    }

    /**
     * Prefetches keys that a session is about to read.
     *
     * @param cacheOf the name of the cache that a key is in
     */
    public void prefetch(ClientSession session, List<byte[]> keys, Function<byte[], String> cacheOf) {
        List<Key> expected = new ArrayList<>(keys.size());
        keys.forEach(bytes -> expected.add(new Key(cacheOf.apply(bytes), bytes)));
        session.setPrefetchedKeys(expected);
        data.prefetch(expected);
    }

    long readDeadline(CommandCall call) {
        return call.nanos() + readTimeoutNanos;
    }

    private long writeDeadline(CommandCall call) {
        return call.nanosForWrite() + writeTimeoutNanos;
    }

    static void fail(CommandCall call, Failure failure) {
        call.reply(ClusterErrors.reply(failure, call.hasChanged()));
    }

    private void failAtomic(CommandCall call, Failure failure) {
        boolean mayRunLocally = !call.levels().isLocalSerial() && needsOtherRegion(call, failure);
        failWithAdvice(
                call,
                failure,
                mayRunLocally ? "run atomic commands within this region: MURMUR LEVEL SERIAL local_serial" : null);
    }

    /**
     * Fails a command whose replicas the write level selects.
     *
     * @param advice the remedy if the command has failed within one region, or null if there is none
     */
    private void failDeletion(CommandCall call, Failure failure, @Nullable String advice) {
        failWithAdvice(
                call,
                failure,
                needsOtherRegion(call, failure)
                        ? "delete within this region, which another region can undo: MURMUR LEVEL WRITE local_quorum"
                        : advice);
    }

    private static void failWithAdvice(CommandCall call, Failure failure, @Nullable String advice) {
        call.reply(ClusterErrors.majorityReply(
                failure, call.hasChanged(), call.levels().requiresSerial() ? null : advice));
    }

    private boolean needsOtherRegion(CommandCall call, Failure failure) {
        return failure instanceof Failure.Unavailable unavailable
                && unavailable.required()
                        > Math.min(call.cache().replicas(), data.ring().replicas()) / 2 + 1;
    }

    /**
     * Chooses which of two failures to report. An unknown outcome takes precedence over a failure that had no effect.
     */
    private static Failure moreSevere(@Nullable Failure current, Failure other) {
        return current == null || (!ClusterErrors.isOutcomeUnknown(current) && ClusterErrors.isOutcomeUnknown(other))
                ? other
                : current;
    }

    void dispatch(CommandCall call, Requester requester, ClientRequest request, Consumer<ClientReply> callback) {
        data.call(request, call.nanos(), requester, call.session().loop(), call.asStep(callback));
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> callback) {
        PipelineSnapshot snapshot = call.snapshot();
        int index = snapshot == null ? -1 : snapshot.indexOf(call, key);
        if (snapshot != null && index >= 0) {
            onRead(call, snapshot.key(index), snapshot.result(index), callback);
            return;
        }
        Key from = key(call, key);
        ClientRequest.Get get = new ClientRequest.Get(
                0, 0, readDeadline(call), from, call.levels().requestedRead(call.cache()));
        dispatch(call, call, get, reply -> onRead(call, from, ((ClientReply.One) reply).result(), callback));
    }

    private void onRead(CommandCall call, Key key, Result result, Consumer<Cell.@Nullable Live> callback) {
        if (!(result instanceof ClientReply.Value value)) {
            fail(call, ((ClientReply.Failed) result).failure());
            return;
        }
        Cell.Live cell = Placeholders.toNull(value.cell());
        if (cell == null) {
            notifier.missed(call, key.bytes(), false);
        }
        call.session().tracking().readVersion(key, value.seen(), value.cell());
        callback.accept(cell);
    }

    /** Waits on a worker thread for a reply. A node that is shutting down may never send it. */
    <T> T await(CompletableFuture<T> reply) {
        return CommandWorkerPool.await(
                reply.orTimeout(MIN_BULK_TIMEOUT_NANOS + readTimeoutNanos, TimeUnit.NANOSECONDS));
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> callback) {
        new MultiKeyRead(this, data, call, keys, callback).start();
    }

    @Override
    public void readSnapshot(CommandCall call, List<byte[]> keys, Consumer<PipelineSnapshot> callback) {
        new PipelineRead(this, data, call, keys, callback).start();
    }

    @Override
    public void countRead(Key key, boolean isFound) {
        data.countRead(key, isFound);
    }

    @Override
    public void findFirst(
            CommandCall call,
            List<byte[]> keys,
            Predicate<Cell.Live> isCandidate,
            Consumer<List<Cell.@Nullable Live>> callback) {
        new PagedRead<List<Cell.@Nullable Live>, List<Cell.@Nullable Live>>(
                        this,
                        call,
                        (part, onRead) -> new MultiKeyRead(this, data, part, keys, onRead)
                                .stoppingAt(isCandidate)
                                .start(),
                        cells -> cells,
                        callback)
                .start();
    }

    @Override
    public <R> void read(CommandCall call, byte[] key, Function<Cell.@Nullable Live, R> reader, Consumer<R> callback) {
        new PagedRead<Cell.@Nullable Live, R>(this, call, (part, onRead) -> get(part, key, onRead), reader, callback)
                .start();
    }

    @Override
    public <R> void readAll(
            CommandCall call, List<byte[]> keys, Function<List<Cell.@Nullable Live>, R> reader, Consumer<R> callback) {
        new PagedRead<List<Cell.@Nullable Live>, R>(
                        this, call, (part, onRead) -> getAll(part, keys, onRead), reader, callback)
                .start();
    }

    @Override
    public <R> void readPages(CommandCall call, Supplier<R> reader, Consumer<R> callback) {
        new PagedRead<Supplier<R>, R>(this, call, (part, onRead) -> onRead.accept(reader), Supplier::get, callback)
                .start();
    }

    @Override
    public void retain(CommandCall call, byte[] key, CollectionId id) {
        newOperation(call)
                .retain(key(call, key), call.levels().atomic(), id, RETENTION, fetchDeadline(), failure -> {});
    }

    @Override
    public PageContext pages(CommandCall call, byte[] key) {
        return call.pages(key);
    }

    AtomicExecutor newOperation(CommandCall call) {
        AtomicExecutor operation = data.newOperation(call.session().loop(), call.waits());
        operation.runFor(call);
        return operation;
    }

    /** Returns the deadline for one round of fetching pages. */
    long fetchDeadline() {
        return clock.monotonicNanos() + Math.max(readTimeoutNanos, MIN_BULK_TIMEOUT_NANOS);
    }

    /** Fetches pages, and returns the failure or null. Blocks: never call it on an event loop. */
    @Nullable
    Failure awaitPages(CommandCall call, AtomicExecutor operation, MissingPages missing) {
        CompletableFuture<Optional<Failure>> fetched = new CompletableFuture<>();
        call.session()
                .loop()
                .execute(() -> operation.fetch(
                        missing, fetchDeadline(), failure -> fetched.complete(Optional.ofNullable(failure))));
        return await(fetched).orElse(null);
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer callback) {
        new MultiKeyRead(
                        this,
                        data,
                        call,
                        keys,
                        found -> callback.accept(found.size() - Collections.frequency(found, null)))
                .withoutValues()
                .start();
    }

    @Override
    public void readAtomically(CommandCall call, List<byte[]> keys, Command.Handler handler) {
        Consistency level = serialLevelOfReads(call);
        if (level == null) {
            handler.run(call);
            return;
        }
        transact(atSerialLevel(call, level), keys, staged -> call.runStaged(staged, handler), call::reply, failure -> {
            if (exceedsLimits(failure)) {
                handler.run(call);
            } else {
                fail(call, failure);
            }
        });
    }

    static Consistency readLevel(CommandCall call) {
        return call.levels().readLevel(call.cache());
    }

    /**
     * Returns the level of a transaction that can replace the command's reads, or null if there is none. A transaction
     * may rewrite its keys, so one with another majority than the atomic operations could undo their changes.
     */
    @Nullable
    Consistency serialLevelOfReads(CommandCall call) {
        Consistency level = readLevel(call);
        if (level.isSerial()) {
            return level;
        }
        return call.levels().matchesAtomicLevel(level, data.ring().hasOneRegion())
                ? call.levels().atomic()
                : null;
    }

    /** Returns whether a transaction was rejected for its size. Other invalid requests also fail without one. */
    static boolean exceedsLimits(Failure failure) {
        return failure instanceof Failure.BadRequest;
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable callback) {
        boolean isPaged = value.length > Limits.VALUE_CEILING_BYTES;
        if (isPaged || KeyEvent.needPreviousValue(call.cache().events())) {
            // Only an atomic operation can commit a root, or provide the previous value for notifications.
            long expiresAtMillis = StagedKeyspace.expiresAtMillis(call, timeToLiveMillis, wallMillis(call));
            call.session().tracking().wrote(key(call, key), timeToLiveMillis, clock);

            UpdateFunction<KeyChange> replace = (current, now) -> {
                TypedValue string = encodeString(call, key, value);
                return new UpdateFunction.Update.Put<>(
                        string,
                        // The upload of the pages does not count towards the TTL.
                        isPaged ? StagedKeyspace.expiresAtMillis(call, timeToLiveMillis, now) : expiresAtMillis,
                        KeyChange.written(current, string, KeyChange.Ttl.of(timeToLiveMillis), List.of()),
                        false);
            };
            Consistency level = isPaged ? call.levels().atomic() : unconditionalLevel(call);
            update(call, key, level, replace, done -> callback.run());
            return;
        }
        Key to = key(call, key);
        ClientRequest.Put put = new ClientRequest.Put(
                0,
                0,
                writeDeadline(call),
                to,
                TypedValue.string(value),
                timeToLiveMillis,
                call.levels().requestedWrite(call.cache()));
        CommitMessages messages = call.cache().events().isEmpty()
                ? null
                : notifications(call, to, KeyChange.overwritten(timeToLiveMillis));
        dispatch(call, messages == null ? call : call.withPublishers(written -> messages.ifAny()), put, reply -> {
            Result result = ((ClientReply.One) reply).result();
            if (result instanceof ClientReply.Failed failed) {
                fail(call, failed.failure());
                return;
            }
            recordWrite(call, to, (ClientReply.Written) result);
            if (messages != null) {
                messages.publish();
            }
            call.session().tracking().wrote(to, timeToLiveMillis, clock);
            callback.run();
        });
    }

    @Override
    public void clear(CommandCall call, List<CacheSettings> caches, Runnable callback) {
        String cache = caches.getFirst().name();
        List<String> others = caches.stream().skip(1).map(CacheSettings::name).toList();
        boolean usesCacheLevels = caches.stream()
                .map(CacheSettings::writeLevel)
                .allMatch(it -> call.levels().unconditional(it).equals(it));
        Consistency level = usesCacheLevels ? null : unconditionalLevel(call);
        long deadline = call.nanosForWrite() + Math.max(writeTimeoutNanos, MIN_BULK_TIMEOUT_NANOS);
        dispatch(call, call, new ClientRequest.Clear(0, 0, deadline, cache, null, level, others), reply -> {
            Result result = ((ClientReply.One) reply).result();
            if (result instanceof ClientReply.Failed failed) {
                failDeletion(call, failed.failure(), null);
                return;
            }
            int partitionEnd = data.ring().slotsPerPartition() - 1;
            // WAIT checks the range tombstone of the first partition as a proxy for all partitions.
            recordWrite(call, RangeTombstone.key(cache, 0, partitionEnd), (ClientReply.Written) result);
            callback.run();
        });
    }

    /** Records a write in the session, for {@code WAIT}. Fallback nodes do not count as replicas. */
    private static void recordWrite(CommandCall call, Key key, ClientReply.Written written) {
        call.markChanged();
        call.session().recordWrite(key, written.version(), written.acknowledged() - written.hintedAcks());
    }

    static CommandCall atSerialLevel(CommandCall call, Consistency serial) {
        return call.child(call.cache(), new Levels(null, null, serial), call::reply);
    }

    /** Returns the serial level that needs the same replicas as the command's writes, or null if there is none. */
    private @Nullable Consistency serialLevelOfWrites(CommandCall call) {
        Consistency write = unconditionalLevel(call);
        if (write.equals(Consistency.QUORUM) || write.equals(Consistency.SERIAL)) {
            return Consistency.SERIAL;
        }
        if (data.ring().hasOneRegion()) {
            // The majority levels are equivalent, and transactions of the same level are batched.
            return call.levels().matchesAtomicLevel(write, true) ? call.levels().atomic() : null;
        }
        return write.equals(Consistency.LOCAL_QUORUM) || write.equals(Consistency.LOCAL_SERIAL)
                ? Consistency.LOCAL_SERIAL
                : null;
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable callback) {
        Consistency serial = pairs.size() > 2 ? serialLevelOfWrites(call) : null;
        if (serial == null) {
            putEach(call, pairs, timeToLiveMillis, callback);
            return;
        }
        List<byte[]> keys = IntStream.range(0, pairs.size() / 2)
                .mapToObj(index -> pairs.get(2 * index))
                .toList();
        TransactionBody<Boolean> work = new TransactionBody<>() {
            @Override
            public Boolean run(StagedKeyspace staged) {
                staged.putAll(call, pairs, timeToLiveMillis, () -> {});
                return true;
            }

            @Override
            public boolean isBlind() {
                // A paged string depends on the value that it replaces.
                return Iterables.all(pairs, bytes -> bytes.length <= Limits.VALUE_CEILING_BYTES);
            }
        };
        transact(atSerialLevel(call, serial), keys, work, done -> callback.run());
    }

    private void putEach(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable callback) {
        boolean hasPagedValue = pairs.stream().anyMatch(bytes -> bytes.length > Limits.VALUE_CEILING_BYTES);
        Set<KeyEvent> events = call.cache().events();
        // Other writes are plain, so their notifications have no commit order.
        boolean isOrdered =
                !events.isEmpty() && (pairs.size() == 2 || Consistency.ALL.equals(unconditionalLevel(call)));
        if (hasPagedValue || ((isOrdered || KeyEvent.needPreviousValue(events)) && !pairs.isEmpty())) {
            Runnable others = () -> putEach(call, pairs.subList(2, pairs.size()), timeToLiveMillis, callback);
            put(call, pairs.get(0), pairs.get(1), timeToLiveMillis, others);
            return;
        }
        // The entries of a request are unordered, so only the last value of a repeated key is sent.
        Map<Key, ClientRequest.PutEntry> byKey = new LinkedHashMap<>();
        for (int i = 0; i < pairs.size(); i += 2) {
            Key key = key(call, pairs.get(i));
            byKey.put(key, new ClientRequest.PutEntry(key, TypedValue.string(pairs.get(i + 1))));
        }
        List<ClientRequest.PutEntry> entries = List.copyOf(byKey.values());

        sendInBatches(
                call,
                call,
                entries,
                batch -> new ClientRequest.PutAll(
                        0,
                        0,
                        writeDeadline(call),
                        batch,
                        timeToLiveMillis,
                        call.levels().requestedWrite(call.cache())),
                (result, index) -> {
                    if (result instanceof ClientReply.Written written) {
                        Key key = entries.get(index).key();
                        recordWrite(call, key, written);
                        notifier.changed(call, key.bytes(), KeyChange.overwritten(timeToLiveMillis));
                    }
                },
                callback);
    }

    /**
     * Sends the items in one request after another, and stops after a request with a failure.
     *
     * @param each receives each successful result, with the index of its item
     */
    <T> void sendInBatches(
            CommandCall call,
            Requester requester,
            List<T> items,
            Function<List<T>, ClientRequest> request,
            ObjIntConsumer<Result> each,
            Runnable callback) {
        Deque<Integer> pending = new ArrayDeque<>(items.size());
        for (int index = 0; index < items.size(); index++) {
            pending.add(index);
        }
        batch(
                call,
                requester,
                pending,
                ClientRequest.MAX_BATCH,
                indexes -> request.apply(indexes.stream().map(items::get).toList()),
                each,
                callback);
    }

    private void batch(
            CommandCall call,
            Requester requester,
            Deque<Integer> pending,
            int maxSize,
            Function<List<Integer>, ClientRequest> request,
            ObjIntConsumer<Result> each,
            Runnable callback) {
        List<Integer> indexes = new ArrayList<>();
        while (indexes.size() < maxSize && !pending.isEmpty()) {
            indexes.add(pending.remove());
        }
        dispatch(call, requester, request.apply(indexes), reply -> {
            List<Result> results = ((ClientReply.Many) reply).results();
            Failure failure = null;
            int succeeded = 0;
            for (int i = 0; i < results.size(); i++) {
                if (!(results.get(i) instanceof ClientReply.Failed failed)) {
                    succeeded++;
                    each.accept(results.get(i), indexes.get(i));
                } else if (failed.equals(ClientReply.Failed.REPLY_FULL)) {
                    pending.addFirst(indexes.get(i));
                } else {
                    failure = moreSevere(failure, failed.failure());
                }
            }
            if (failure == null && pending.isEmpty()) {
                callback.run();
            } else if (failure == null) {
                // The cluster reads every requested value even if the reply is full, so request only about as many as
                // fit.
                int size = succeeded < results.size() ? succeeded : Math.min(2 * succeeded, ClientRequest.MAX_BATCH);
                // Continue in a new task, because replies from memory arrive synchronously and recursion would overflow
                // the stack.
                call.session()
                        .loop()
                        .execute(() ->
                                call.runStep(() -> batch(call, requester, pending, size, request, each, callback)));
            } else {
                fail(call, failure);
            }
        });
    }

    @Override
    public <R> void update(CommandCall call, byte[] key, UpdateFunction<R> change, Consumer<R> callback) {
        update(call, key, call.levels().atomic(), change, callback);
    }

    private static Consistency unconditionalLevel(CommandCall call) {
        return call.levels().unconditional(call.cache().writeLevel());
    }

    private <R> void update(
            CommandCall call, byte[] key, Consistency level, UpdateFunction<R> change, Consumer<R> callback) {
        AtomicExecutor operation = newOperation(call);
        call.usePages(operation);
        update(call, operation, key(call, key), level, change, outcome -> {
            switch (outcome) {
                case CasOutcome.Done<AppliedChange<R>> done ->
                    callback.accept(done.result().result());
                case CasOutcome.Failed<AppliedChange<R>> failed -> failAtomic(call, failed.failure());
            }
        });
    }

    private <R> void update(
            CommandCall call,
            AtomicExecutor operation,
            Key key,
            Consistency level,
            UpdateFunction<R> change,
            Consumer<CasOutcome<AppliedChange<R>>> callback) {
        var function =
                AppliedChange.of(change, call.cache().events().isEmpty() ? null : notifying(call, key, operation));
        operation.update(key, level, call.nanos(), writeDeadline(call), null, function, call.asStep(outcome -> {
            if (outcome instanceof CasOutcome.Done<AppliedChange<R>> done) {
                if (done.result().thrown() != null) {
                    throw done.result().thrown();
                }
                if (done.result().wasAbsent()) {
                    notifier.missed(call, key.bytes(), true);
                }
                CommitMessages messages = done.result().messages();
                if (messages != null) {
                    messages.publish();
                }
                if (done.result().change() != null) {
                    recordWrite(call, key, done);
                }
            }
            callback.accept(outcome);
        }));
    }

    @Override
    public <R> void transact(CommandCall call, List<byte[]> keys, TransactionBody<R> work, Consumer<R> callback) {
        transact(call, keys, work, callback, failure -> {
            if (!work.handleFailure(failure)) {
                failAtomic(call, failure);
            }
        });
    }

    <R> void transact(
            CommandCall call,
            List<byte[]> keys,
            TransactionBody<R> work,
            Consumer<R> callback,
            Consumer<Failure> onFailure) {
        transact(call, keys(call, keys), ListingLocks.NONE, call.nanos(), work, callback, onFailure);
    }

    private <R> void transact(
            CommandCall call,
            List<Key> keys,
            ListingLocks locks,
            long sinceNanos,
            TransactionBody<R> work,
            Consumer<R> callback,
            Consumer<Failure> onFailure) {
        StagedCall<R> task = new StagedCall<>(this, call, keys, locks, work);
        Consumer<CasOutcome<StagedCall.Outcome<R>>> onOutcome = outcome -> {
            ListingLocks next = switch (outcome) {
                case CasOutcome.Done<StagedCall.Outcome<R>> done ->
                    done.result().restartWith();
                case CasOutcome.Failed<StagedCall.Outcome<R>> failed ->
                    task.isInteractive() && locks.includesListedKeys() && exceedsLimits(failed.failure())
                            ? locks.withoutListedKeys()
                            : null;
            };
            if (next == null || call.hasReplied()) {
                onTransactionEnd(call, outcome, callback, onFailure);
            } else {
                transact(call, keys, next, sinceNanos, work, callback, onFailure);
            }
        };
        task.operation()
                .transact(
                        task.expectedKeys(),
                        call.levels().atomic(),
                        sinceNanos,
                        writeDeadline(call),
                        task,
                        call.asStep(onOutcome));
    }

    private static <R> void onTransactionEnd(
            CommandCall call,
            CasOutcome<StagedCall.Outcome<R>> outcome,
            Consumer<R> callback,
            Consumer<Failure> onFailure) {
        if (outcome instanceof CasOutcome.Done<StagedCall.Outcome<R>> done) {
            done.result().written().forEach(key -> recordWrite(call, key, done));
            done.result().onCommit().accept(callback);
        } else if (!call.hasReplied()) {
            onFailure.accept(((CasOutcome.Failed<?>) outcome).failure());
        }
    }

    @Override
    public void count(CommandCall call, SlotSet slots, Consumer<PartialCount> callback) {
        CountCall query = new CountCall(
                call.cache().name(),
                slots,
                call.levels().requestedRead(call.cache()),
                call.nanos() + Math.max(readTimeoutNanos, MIN_BULK_TIMEOUT_NANOS),
                call.whileAwaited(),
                call.waits());
        data.countKeys(
                query, call.session().loop(), call.asStep(callback), call.asStep(failure -> fail(call, failure)));
    }

    @Override
    public void list(
            CommandCall call,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyPage> callback) {
        KeysCall query = new KeysCall(
                call.cache().name(),
                slots,
                after,
                Math.min(limit, SyncRequest.MAX_HEADS),
                call.levels().requestedRead(call.cache()),
                call.nanos() + Math.max(readTimeoutNanos, MIN_BULK_TIMEOUT_NANOS),
                0,
                pattern,
                call.keyKind(),
                0,
                call.waits(),
                true);
        data.listKeys(query, call.session().loop(), call.asStep(callback), call.asStep(failure -> fail(call, failure)));
    }

    private static void recordWrite(CommandCall call, Key key, CasOutcome.Done<?> done) {
        call.markChanged();
        if (done.version() != null) {
            call.session().recordWrite(key, done.version(), done.holders());
        }
    }

    @Override
    public <R> void updateEach(
            CommandCall call, List<byte[]> keys, UpdateFunction<R> change, Consumer<List<R>> callback) {
        Runnable separately = () -> updateFrom(
                call, keys(call, keys), 0, change, new ArrayList<>(Collections.nCopies(keys.size(), null)), callback);
        Consistency level = change.isDeletion() && keys.size() > 1 && keys.size() <= TransactionFunction.MAX_KEYS
                ? serialLevelOfWrites(call)
                : null;
        // A regional delete must also remove the values that only other regions hold, which a transaction does not see.
        if (level == null
                || (level.equals(Consistency.LOCAL_SERIAL) && !data.ring().hasOneRegion())) {
            separately.run();
            return;
        }
        TransactionBody<List<R>> work = staged -> {
            List<R> results = new ArrayList<>();
            staged.updateEach(call, keys, change, results::addAll);
            return results;
        };
        transact(atSerialLevel(call, level), keys, work, callback, failure -> {
            if (exceedsLimits(failure)) {
                separately.run();
            } else {
                failDeletion(call, failure, DELETE_WITHOUT_MAJORITY);
            }
        });
    }

    private <R> void updateFrom(
            CommandCall call,
            List<Key> keys,
            int from,
            UpdateFunction<R> change,
            List<R> results,
            Consumer<List<R>> callback) {
        if (from >= keys.size()) {
            callback.accept(results);
            return;
        }
        int to = Math.min(keys.size(), from + ClientRequest.MAX_BATCH);
        List<Key> part = keys.subList(from, to);
        List<CasOutcome<AppliedChange<R>>> outcomes = new ArrayList<>(Collections.nCopies(part.size(), null));
        Consistency level =
                change.isDeletion() ? unconditionalLevel(call) : call.levels().atomic();
        int[] missing = {part.size()};
        for (int index = 0; index < part.size(); index++) {
            int at = index;
            update(call, newOperation(call), part.get(index), level, change, outcome -> {
                outcomes.set(at, outcome);
                if (--missing[0] > 0) {
                    return;
                }
                Failure failure = null;
                List<Integer> failedIndexes = new ArrayList<>();
                for (int each = 0; each < part.size(); each++) {
                    switch (outcomes.get(each)) {
                        case CasOutcome.Done<AppliedChange<R>> done ->
                            results.set(from + each, done.result().result());
                        case CasOutcome.Failed<AppliedChange<R>> failed -> {
                            failure = moreSevere(failure, failed.failure());
                            failedIndexes.add(from + each);
                        }
                    }
                }
                Runnable next = () -> updateFrom(call, keys, to, change, results, callback);
                if (failure == null) {
                    next.run();
                } else if (!change.isDeletion()) {
                    failAtomic(call, failure);
                } else if (failure instanceof Failure.Unavailable
                        && call.levels().mayDeleteWithoutMajority()) {
                    deleteWithoutMajority(call, keys, failedIndexes, change, results, next);
                } else {
                    failDeletion(call, failure, DELETE_WITHOUT_MAJORITY);
                }
            });
        }
    }

    /**
     * Deletes the keys at the given indexes with plain writes. Their results are based on a read of one replica, which
     * is not atomic with the write.
     */
    private <R> void deleteWithoutMajority(
            CommandCall call,
            List<Key> keys,
            List<Integer> indexes,
            UpdateFunction<R> deletion,
            List<R> results,
            Runnable callback) {
        List<Key> selected = indexes.stream().map(keys::get).toList();
        Map<Key, KeyChange> changes = new HashMap<>();
        Runnable delete = () -> sendInBatches(
                call,
                call,
                selected,
                batch -> new ClientRequest.DeleteAll(
                        0, 0, writeDeadline(call), batch, call.levels().requestedWrite(call.cache()), false, null),
                (result, index) -> {
                    Key key = selected.get(index);
                    recordWrite(call, key, (ClientReply.Written) result);
                    notifier.changed(call, key.bytes(), changes.remove(key));
                },
                callback);
        sendInBatches(
                call,
                call,
                selected,
                batch -> new ClientRequest.GetAll(0, 0, readDeadline(call), batch, Consistency.ONE, false),
                (result, index) -> {
                    Key key = selected.get(index);
                    // A repeated key counts only once.
                    Cell.Live found =
                            changes.containsKey(key) ? null : Placeholders.toNull(((ClientReply.Value) result).cell());
                    if (found != null) {
                        changes.put(key, KeyChange.removed(found));
                    }
                    results.set(
                            indexes.get(index),
                            deletion.apply(found, wallMillis(call)).result());
                },
                delete);
    }
}
