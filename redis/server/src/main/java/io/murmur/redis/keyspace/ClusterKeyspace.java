package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.backend.NodeFacts;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.redis.pubsub.KeyNotices;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** Implements the keyspace with requests to the cluster, and reports the changes to subscribers and waiting commands. */
public final class ClusterKeyspace implements Keyspace {

    private static final String CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";

    /** A page of keys, or a clear, may be a matter of thousands of cells, and many of them are asked for side by side. */
    private static final long MIN_PAGE_NANOS = 5_000_000_000L;

    private final DataBackend data;
    private final Clock clock;
    private final long readNanos;
    private final long writeNanos;
    private final int maxKeyBytes;
    private final KeyNotices notices;
    private final Waiters waiters = new Waiters();

    public ClusterKeyspace(DataBackend data, NodeFacts node, KeyNotices notices) {
        this.data = data;
        this.clock = node.clock();
        this.readNanos = node.profile().readTimeout().toNanos();
        this.writeNanos = node.profile().writeTimeout().toNanos();
        this.maxKeyBytes = node.profile().limits().maxKeyBytes();
        this.notices = notices;
    }

    /** Those who wait for keys to be written. */
    public Waiters waiters() {
        return waiters;
    }

    /** Tells what becomes of keys. */
    KeyNotices notices() {
        return notices;
    }

    @Override
    public long leadMillis() {
        return clock.leadMillis();
    }

    @Override
    public long wallMillis() {
        return clock.wallMillis();
    }

    private Key key(CommandCall call, byte[] bytes) {
        if (bytes.length > maxKeyBytes) {
            throw new CommandRefusal("ERR bad request: a key of " + bytes.length + " bytes; at most " + maxKeyBytes
                    + " are allowed (limits.max-key-bytes)");
        }
        return call.session().key(call.cache().name(), bytes);
    }

    /**
     * Prefetches keys that a session is about to read.
     *
     * @param cacheOf the name of the cache that a key is in
     */
    public void expect(ClientSession session, List<byte[]> keys, Function<byte[], String> cacheOf) {
        List<Key> expected = new ArrayList<>(keys.size());
        keys.forEach(bytes -> expected.add(new Key(cacheOf.apply(bytes), bytes)));
        session.expect(expected);
        data.prefetch(expected);
    }

    private long readDeadline(CommandCall call) {
        return call.nanos() + readNanos;
    }

    private long writeDeadline(CommandCall call) {
        return call.nanosOfWrite() + writeNanos;
    }

    private static void refuse(CommandCall call, Failure failure) {
        call.answer(ClusterErrors.reply(failure, call.hasChanged()));
    }

    /** Of what failed, that of which it is unknown whether it was done: it is not to hide behind what certainly was not. */
    private static Failure worse(@Nullable Failure one, Failure other) {
        return one == null || (!ClusterErrors.isUnknown(one) && ClusterErrors.isUnknown(other)) ? other : one;
    }

    private void dispatch(CommandCall call, ClientRequest request, Consumer<ClientReply> then) {
        data.call(request, call.nanos(), call.session().loop(), reply -> call.goOn(() -> then.accept(reply)));
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> then) {
        ClientRequest.Get get = new ClientRequest.Get(
                0, 0, readDeadline(call), key(call, key), call.levels().read());
        dispatch(call, get, reply -> {
            switch (((ClientReply.One) reply).result()) {
                case ClientReply.Value value -> {
                    if (value.cell() == null) {
                        notices.missed(call, key);
                    }
                    call.session().tracking().found(get.key(), value.seen(), value.cell());
                    then.accept(value.cell());
                }
                case ClientReply.Failed failed -> refuse(call, failed.failure());
                default -> throw new IllegalStateException("answered to a read: " + reply);
            }
        });
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> then) {
        List<Cell.@Nullable Live> found = new ArrayList<Cell.@Nullable Live>(Collections.nCopies(keys.size(), null));
        long[] bytes = {0};
        readAll(
                call,
                keys,
                (cell, index) -> {
                    found.set(index, cell);
                    bytes[0] += cell == null ? 0 : cell.value().length;
                    if (bytes[0] > MAX_VALUE_BYTES) {
                        throw new CommandRefusal("ERR the values are more than " + MAX_VALUE_BYTES
                                + " bytes together; ask for fewer keys at a time");
                    }
                },
                () -> then.accept(found));
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer then) {
        long[] count = {0};
        readAll(call, keys, (cell, index) -> count[0] += cell == null ? 0 : 1, () -> then.accept(count[0]));
    }

    /** Passes each value and the index of its key to {@code each}, in any order. */
    private void readAll(CommandCall call, List<byte[]> keys, ObjIntConsumer<Cell.@Nullable Live> each, Runnable then) {
        List<Key> all = keys.stream().map(bytes -> key(call, bytes)).toList();
        batches(
                call,
                all,
                batch -> new ClientRequest.GetAll(
                        0, 0, readDeadline(call), batch, call.levels().read()),
                (result, index) -> {
                    ClientReply.Value value = (ClientReply.Value) result;
                    call.session().tracking().found(all.get(index), value.seen(), value.cell());
                    each.accept(value.cell(), index);
                },
                then);
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable then) {
        if (KeyEvent.needFormer(call.cache().events())) {
            // Whether there was one only an atomic change can tell.
            long expiresAtMillis = StagedKeyspace.expiresAtMillis(call, timeToLiveMillis, wallMillis());
            call.session().tracking().wrote(key(call, key), timeToLiveMillis, clock);
            change(
                    call,
                    key,
                    (current, now) -> new ChangeFunction.Step.Put<>(value, expiresAtMillis, value),
                    done -> then.run());
            return;
        }
        Key to = key(call, key);
        ClientRequest.Put put = new ClientRequest.Put(
                0,
                0,
                writeDeadline(call),
                to,
                value,
                timeToLiveMillis,
                call.levels().write());
        dispatch(
                call,
                put,
                reply -> written(call, to, reply, () -> {
                    notices.changed(call, key, KeyChange.overwritten(timeToLiveMillis));
                    call.session().tracking().wrote(to, timeToLiveMillis, clock);
                    then.run();
                }));
    }

    @Override
    public void delete(CommandCall call, byte[] key, Runnable then) {
        Key of = key(call, key);
        ClientRequest.Delete delete = new ClientRequest.Delete(
                0, 0, writeDeadline(call), of, call.levels().write());
        dispatch(call, delete, reply -> written(call, of, reply, then));
    }

    @Override
    public void clear(CommandCall call, Runnable then) {
        String cache = call.cache().name();
        long deadline = call.nanosOfWrite() + Math.max(writeNanos, MIN_PAGE_NANOS);
        dispatch(call, new ClientRequest.Clear(0, 0, deadline, cache, null), reply -> {
            int partitionEnd = data.ring().slotsPerPartition() - 1;
            // One partition's mark stands for all: it is what WAIT asks for.
            written(call, ClearMark.key(cache, 0, partitionEnd), reply, then);
        });
    }

    private static void written(CommandCall call, Key key, ClientReply reply, Runnable then) {
        switch (((ClientReply.One) reply).result()) {
            case ClientReply.Written written -> {
                note(call, key, written);
                then.run();
            }
            case ClientReply.Failed failed -> refuse(call, failed.failure());
            default -> throw new IllegalStateException("answered to a write: " + reply);
        }
    }

    /** Stand-ins hold it for owners that are away, and are none. */
    private static void note(CommandCall call, Key key, ClientReply.Written written) {
        call.changed();
        call.session().wrote(key, written.version(), written.acknowledged() - written.standIns());
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable then) {
        if (KeyEvent.needFormer(call.cache().events()) && !pairs.isEmpty()) {
            Runnable others = () -> putAll(call, pairs.subList(2, pairs.size()), timeToLiveMillis, then);
            put(call, pairs.get(0), pairs.get(1), timeToLiveMillis, others);
            return;
        }
        List<ClientRequest.Entry> entries = new ArrayList<>();
        for (int i = 0; i < pairs.size(); i += 2) {
            entries.add(new ClientRequest.Entry(key(call, pairs.get(i)), pairs.get(i + 1)));
        }
        batches(
                call,
                entries,
                batch -> new ClientRequest.PutAll(
                        0,
                        0,
                        writeDeadline(call),
                        batch,
                        timeToLiveMillis,
                        call.levels().write()),
                (result, index) -> {
                    if (result instanceof ClientReply.Written written) {
                        Key key = entries.get(index).key();
                        note(call, key, written);
                        notices.changed(call, key.bytes(), KeyChange.overwritten(timeToLiveMillis));
                    }
                },
                then);
    }

    /**
     * Sends the items in one request after another, and stops after a request with a failure.
     *
     * @param each receives each successful result, with the index of its item
     */
    private <T> void batches(
            CommandCall call,
            List<T> items,
            Function<List<T>, ClientRequest> request,
            ObjIntConsumer<Result> each,
            Runnable then) {
        Deque<Integer> pending = new ArrayDeque<>(items.size());
        for (int index = 0; index < items.size(); index++) {
            pending.add(index);
        }
        batch(
                call,
                pending,
                ClientRequest.MAX_BATCH,
                indexes -> request.apply(indexes.stream().map(items::get).toList()),
                each,
                then);
    }

    private void batch(
            CommandCall call,
            Deque<Integer> pending,
            int maxSize,
            Function<List<Integer>, ClientRequest> request,
            ObjIntConsumer<Result> each,
            Runnable then) {
        List<Integer> indexes = new ArrayList<>();
        while (indexes.size() < maxSize && !pending.isEmpty()) {
            indexes.add(pending.remove());
        }
        dispatch(call, request.apply(indexes), reply -> {
            List<Result> results = ((ClientReply.Many) reply).results();
            Failure failure = null;
            int answered = 0;
            for (int i = 0; i < results.size(); i++) {
                if (!(results.get(i) instanceof ClientReply.Failed failed)) {
                    answered++;
                    each.accept(results.get(i), indexes.get(i));
                } else if (failed.equals(ClientReply.Failed.REPLY_FULL)) {
                    pending.addFirst(indexes.get(i));
                } else {
                    failure = worse(failure, failed.failure());
                }
            }
            if (failure == null && pending.isEmpty()) {
                then.run();
            } else if (failure == null) {
                // All requested values are read, so request only about as many as fit into a reply.
                int size = answered < results.size() ? answered : Math.min(2 * answered, ClientRequest.MAX_BATCH);
                // A new task, because replies from memory arrive at once and would overflow the stack.
                call.session().loop().execute(() -> call.goOn(() -> batch(call, pending, size, request, each, then)));
            } else {
                refuse(call, failure);
            }
        });
    }

    @Override
    public <R> void change(CommandCall call, byte[] key, ChangeFunction<R> change, Consumer<R> then) {
        change(
                call,
                key(call, key),
                change,
                outcome -> tell(call, outcome, done -> {
                    notices.changed(call, key, done.change());
                    then.accept(done.answer());
                }));
    }

    private <R> void change(
            CommandCall call, Key key, ChangeFunction<R> change, Consumer<CasOutcome<Applied<R>>> then) {
        data.<Applied<R>>change(
                key,
                call.nanos(),
                writeDeadline(call),
                Applied.of(change),
                call.session().loop(),
                outcome -> call.goOn(() -> {
                    if (outcome instanceof CasOutcome.Done<Applied<R>> done) {
                        rethrow(done.answer().thrown());
                        if (done.answer().change() != null) {
                            call.changed();
                            note(call, key, done);
                        }
                    }
                    then.accept(outcome);
                }));
    }

    private static void rethrow(@Nullable RuntimeException thrown) {
        if (thrown != null) {
            throw thrown;
        }
    }

    @Override
    public <R> void together(CommandCall call, List<byte[]> keys, Work<R> work, Consumer<R> then) {
        List<Key> all = keys.stream().map(bytes -> key(call, bytes)).toList();
        checkSlot(new TreeSet<>(all));
        new StagedCall<>(this, call, all, work, then).begin();
    }

    /** @throws CommandRefusal when the keys are of several slots */
    static void checkSlot(TreeSet<Key> keys) {
        if (!keys.isEmpty() && keys.first().slot() != keys.last().slot()) {
            throw new CommandRefusal(CROSS_SLOT);
        }
    }

    /** Changes one key or several of one slot, and tells what came of it, or answers why it failed. */
    <R> void decide(
            CommandCall call,
            List<Key> all,
            GroupFunction<StagedCall.Outcome<R>> change,
            Consumer<StagedCall.Outcome<R>> told) {
        if (all.size() == 1) {
            change(
                    call,
                    all.get(0),
                    StagedCall.alone(change),
                    outcome -> tell(call, outcome, done -> told.accept(done.answer())));
            return;
        }
        data.changeAll(
                all,
                call.nanos(),
                writeDeadline(call),
                change,
                call.session().loop(),
                outcome -> call.goOn(() -> {
                    if (outcome instanceof CasOutcome.Done<StagedCall.Outcome<R>> done
                            && done.answer().thrown() == null) {
                        call.changed();
                        all.forEach(key -> note(call, key, done));
                    }
                    tell(call, outcome, told);
                }));
    }

    private static <R> void tell(CommandCall call, CasOutcome<R> outcome, Consumer<R> then) {
        switch (outcome) {
            case CasOutcome.Done<R> done -> then.accept(done.answer());
            case CasOutcome.Failed<R> failed -> refuse(call, failed.failure());
        }
    }

    @Override
    public int lastListedWith(int slot) {
        Ring now = data.ring();
        return now.firstSlot(now.partitionOf(slot)) + now.slotsPerPartition() - 1;
    }

    @Override
    public void list(
            CommandCall call, int firstSlot, int lastSlot, @Nullable Key after, int most, Consumer<Listed> then) {
        DataBackend.KeyQuery query = new DataBackend.KeyQuery(
                call.cache().name(),
                firstSlot,
                lastSlot,
                after,
                most,
                call.levels().read(),
                call.nanos() + Math.max(readNanos, MIN_PAGE_NANOS));
        data.listKeys(
                query,
                call.session().loop(),
                page -> call.goOn(() -> then.accept(new Listed(page.keys(), page.last()))),
                failure -> call.goOn(() -> refuse(call, failure)));
    }

    private void note(CommandCall call, Key key, CasOutcome.Done<?> done) {
        waiters.written(key);
        if (done.version() != null) {
            call.session().wrote(key, done.version(), done.holders());
        }
    }

    @Override
    public <R> void changeAll(CommandCall call, List<byte[]> keys, ChangeFunction<R> change, Consumer<List<R>> then) {
        List<Key> all = new ArrayList<>(keys.size());
        keys.forEach(bytes -> all.add(key(call, bytes)));
        changeFrom(call, all, 0, change, new ArrayList<>(), then);
    }

    private <R> void changeFrom(
            CommandCall call,
            List<Key> keys,
            int from,
            ChangeFunction<R> change,
            List<R> answers,
            Consumer<List<R>> then) {
        if (from >= keys.size()) {
            then.accept(answers);
            return;
        }
        int to = Math.min(keys.size(), from + ClientRequest.MAX_BATCH);
        List<Key> part = keys.subList(from, to);
        List<CasOutcome<Applied<R>>> outcomes = new ArrayList<>(Collections.nCopies(part.size(), null));
        int[] missing = {part.size()};
        for (int place = 0; place < part.size(); place++) {
            int at = place;
            change(call, part.get(place), change, outcome -> {
                outcomes.set(at, outcome);
                if (--missing[0] > 0) {
                    return;
                }
                Failure failure = null;
                for (int each = 0; each < part.size(); each++) {
                    switch (outcomes.get(each)) {
                        case CasOutcome.Done<Applied<R>> done -> {
                            byte[] key = part.get(each).bytes();
                            notices.changed(call, key, done.answer().change());
                            answers.add(done.answer().answer());
                        }
                        case CasOutcome.Failed<Applied<R>> failed -> failure = worse(failure, failed.failure());
                    }
                }
                if (failure != null) {
                    refuse(call, failure);
                    return;
                }
                changeFrom(call, keys, to, change, answers, then);
            });
        }
    }
}
