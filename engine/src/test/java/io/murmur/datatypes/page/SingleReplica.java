package io.murmur.datatypes.page;

import com.google.common.reflect.Reflection;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.spi.Loop;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A cluster of one node with tiny pages, a manual clock and a manual event loop. Its timers never fire. */
final class SingleReplica implements AtomicBackend, Clock, Loop {
    private static final NodeId SELF = new NodeId(1, 1);
    private static final Ring RING =
            RingPlanner.first(1, 1, List.of(new Member(SELF, "a", "a", 7000, "region", "zone", 1)));

    private final NavigableMap<Key, Cell.Live> cells = new TreeMap<>();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final PageStore store = new PageStore(
            uncached(TreeShape.TINY, 1L << 30), this, new KeyWaiters(() -> 0, (key, action) -> {}), this, SELF);
    private long nowMillis;
    private long writes;
    private int requestsUntilFailure;

    PageStore store() {
        return store;
    }

    /** Returns the modifiable map of cells. */
    Map<Key, Cell.Live> cells() {
        return cells;
    }

    void put(Key key, TypedValue value, long expiresAtMillis) {
        cells.put(key, new Cell.Live(new Version(++writes, SELF), expiresAtMillis, value));
    }

    void advanceClock(Duration time) {
        nowMillis += time.toMillis();
    }

    /** Makes one of the next requests or scans fail, counted from 1. */
    void failRequest(int number) {
        requestsUntilFailure = number;
    }

    boolean isFailurePending() {
        return requestsUntilFailure > 0;
    }

    private boolean shouldFail() {
        return --requestsUntilFailure == 0;
    }

    private static Failure failure() {
        return new Failure.StorageFailed("injected", Failure.Effect.NONE);
    }

    void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    <R> R update(Key key, UpdateFunction<R> function) {
        Cell.Live current = cells.get(key);
        Update<R> update =
                function.applyToCell(current == null ? new Cell.Tombstone(Version.ZERO) : current, nowMillis);
        if (update instanceof Update.Put<R> put) {
            put(key, put.value(), put.expiresAtMillis());
        } else if (update instanceof Update.Remove<R>) {
            cells.remove(key);
        }
        return update.result();
    }

    /** Returns a storage that supports only {@link Storage#scan}. */
    Storage storage() {
        return Reflection.newProxy(Storage.class, (proxy, method, arguments) -> {
            @SuppressWarnings("unchecked")
            Consumer<Storage.ScanOutcome> callback = (Consumer<Storage.ScanOutcome>) arguments[4];
            execute(() -> callback.accept(
                    scan((int) arguments[0], (int) arguments[1], (Key) arguments[2], (int) arguments[3])));
            return null;
        });
    }

    private Storage.ScanOutcome scan(int firstSlot, int lastSlot, @Nullable Key after, int limit) {
        if (shouldFail()) {
            return new Storage.ScanOutcome.Refused(Storage.StorageFault.DAMAGED, "injected");
        }
        Map<Key, Cell.Live> remaining = after == null ? cells : cells.tailMap(after, false);
        List<Storage.KeyedCell> found = remaining.entrySet().stream()
                .map(entry -> new Storage.KeyedCell(entry.getKey(), entry.getValue()))
                .filter(entry -> entry.key().slot() >= firstSlot && entry.key().slot() <= lastSlot)
                .limit(limit)
                .toList();
        return new Storage.ScanOutcome.CellPage(found, found.size() == limit);
    }

    @Override
    public void call(Key key, ClientRequest request, WaitRecorder waits, Consumer<ClientReply> callback) {
        boolean isFailing = shouldFail();
        List<ClientReply.Result> results = new ArrayList<>();
        Consumer<Supplier<ClientReply.Result>> attempt =
                action -> results.add(isFailing ? new ClientReply.Failed(failure()) : action.get());
        switch (request) {
            case ClientRequest.GetAll get -> get.keys().forEach(each -> attempt.accept(() -> read(each)));
            case ClientRequest.DeleteAll delete ->
                delete.keys().forEach(each -> attempt.accept(() -> write(each, null)));
            case ClientRequest.PutAll put ->
                put.entries().forEach(each -> attempt.accept(() -> write(each.key(), each.value())));
            default -> throw new UnsupportedOperationException();
        }
        callback.accept(new ClientReply.Many(0, 0, results));
    }

    private ClientReply.Result read(Key key) {
        return new ClientReply.Value(cells.get(key), null, 1, List.of());
    }

    private ClientReply.Result write(Key key, @Nullable TypedValue value) {
        if (value == null) {
            cells.remove(key);
        } else {
            put(key, value, Cell.NEVER);
        }
        return new ClientReply.Written(Version.ZERO, 1, 1, 0);
    }

    @Override
    public <R> void step(
            Key key,
            Consistency level,
            long deadlineNanos,
            UpdateFunction<R> step,
            WaitRecorder waits,
            Consumer<CasOutcome<R>> callback) {
        callback.accept(outcome(key, step));
    }

    @Override
    public <R> void submit(AtomicRequest<R> request, Executor callerLoop, Consumer<CasOutcome<R>> callback) {
        AtomicRequest.OneKey<R> oneKey = (AtomicRequest.OneKey<R>) request;
        callerLoop.execute(() -> callback.accept(outcome(oneKey.key(), oneKey.function())));
    }

    private <R> CasOutcome<R> outcome(Key key, UpdateFunction<R> function) {
        return shouldFail()
                ? new CasOutcome.Failed<>(failure())
                : new CasOutcome.Done<>(update(key, function), null, 1);
    }

    @Override
    public Ring ring() {
        return RING;
    }

    @Override
    public Loop loopOf(Key key) {
        return this;
    }

    @Override
    public boolean wasIsolatedSince(long nanos) {
        return false;
    }

    @Override
    public boolean isFull(Key key) {
        return false;
    }

    @Override
    public long monotonicNanos() {
        return Duration.ofMillis(nowMillis).toNanos();
    }

    @Override
    public long wallMillis() {
        return nowMillis;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public boolean isCurrent() {
        return true;
    }

    @Override
    public Timers timers() {
        return (delay, task) -> () -> {};
    }

    /** Returns the production settings, but without a page cache. */
    public static PageSettings uncached(TreeShape shape, long heapBytes) {
        PageSettings defaults = PageSettings.of(shape, heapBytes);
        return new PageSettings(
                shape, 0, defaults.maxInlineBytes(), defaults.grace(), defaults.uploadLease(), heapBytes);
    }
}
