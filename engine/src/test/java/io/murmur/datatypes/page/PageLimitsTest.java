package io.murmur.datatypes.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.common.hash.Hashing;
import com.google.common.reflect.Reflection;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.Root;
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
import io.murmur.protocol.MemoryQuota;
import io.murmur.spi.Loop;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionView;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limits on the pages of one command, and of all commands of a node. */
class PageLimitsTest {
    private static final Key KEY = Key.of("default", "key");
    private static final long DEADLINE = 1_000_000_000;
    private static final byte[] PAGE = new byte[1 << 20];
    private static final int CHECKSUM = Hashing.crc32c().hashBytes(PAGE).asInt();

    private final Queue<Runnable> fetches = new ArrayDeque<>();
    private final List<Object> writes = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    private final FakeNode node = new FakeNode();
    private PageStore store = newStore(2L << 30);
    private int successes;

    /** Returns a store without a page cache. */
    private PageStore newStore(long heapBytes) {
        return new PageStore(
                SingleReplica.uncached(TreeShape.DEFAULT, heapBytes),
                node,
                new KeyWaiters(() -> 0, (key, action) -> {}),
                node,
                new NodeId(1, 1));
    }

    @AfterEach
    void nothingIsWrittenOrLeaked() {
        assertThat(writes).isEmpty();
        assertThat(store.reservedBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"256, 64", "1600, 100"})
    void commandReadsAtMostTheBudgetOfTheNode(long heapMebibytes, int maxMebibytes) {
        store = newStore(heapMebibytes << 20);
        startRead(maxMebibytes);
        completeFetches();
        assertThat(successes).isOne();

        startRead(maxMebibytes + 1);
        completeFetches();
        change(operation -> TypedValue.string(new byte[usePages(operation, maxMebibytes + 1)]));
        assertRejected(2, "reads more than " + maxMebibytes + " MiB");
    }

    @Test
    void commandWritesAtMost80MiB() {
        change(operation -> newList(operation, 81));
        assertRejected(1, "writes more than 80 MiB");
    }

    @Test
    void exhaustedBudgetRejectsOnlyLargeCommands() {
        MemoryQuota.Account other = store.budget().newAccount();
        assertThat(other.growTo(2 * store.settings().budgetBytes())).isNull();

        startRead(2);
        change(operation -> TypedValue.string(new byte[usePages(operation, 2)]));
        change(operation -> newList(operation, 2));
        assertThat(failures).hasSize(3).containsOnly(AtomicExecutor.BUDGET_EXHAUSTED);
        assertThat(store.budget().newAccount().growTo(PinnedPages.BASE_BYTES)).isNull();

        other.close();
        assertThat(other.growTo(PAGE.length)).isNotNull();
        startRead(2);
        completeFetches();
        assertThat(successes).isOne();
    }

    @Test
    void someCompetingReadsSucceed() {
        for (int i = 0; i < 20; i++) {
            startRead(24);
        }
        completeFetches();
        assertThat(successes).isPositive();
        assertThat(failures).hasSize(20 - successes).containsOnly(AtomicExecutor.BUDGET_EXHAUSTED);
    }

    @Test
    void onlyLargeFetchesWait() {
        for (int i = 0; i < 20; i++) {
            startRead(5);
        }
        assertThat(fetches).hasSize(8);
        startRead(1);
        assertThat(fetches).hasSize(9);
        completeFetches();
        assertThat(successes).isEqualTo(21);
    }

    @Test
    void readerThatThrowsReleasesItsPages() {
        AtomicExecutor operation = store.newOperation(Runnable::run);
        Function<Cell.@Nullable Live, Object> reader = cell -> {
            operation.pinned().reserveForWrite(PAGE.length);
            throw new IllegalStateException();
        };
        assertThatIllegalStateException().isThrownBy(() -> operation.read(KEY, null, DEADLINE, reader, this::record));
    }

    private void assertRejected(int count, String message) {
        assertThat(failures)
                .hasSize(count)
                .hasOnlyElementsOfType(Failure.BadRequest.class)
                .allSatisfy(failure -> assertThat(failure.message()).contains(message));
    }

    private void startRead(int pages) {
        AtomicExecutor operation = store.newOperation(Runnable::run);
        operation.read(KEY, null, DEADLINE, cell -> usePages(operation, pages), this::record);
    }

    private void change(Function<AtomicExecutor, TypedValue> value) {
        AtomicExecutor operation = store.newOperation(Runnable::run);
        UpdateFunction<Boolean> put = (cell, now) -> new Update.Put<>(value.apply(operation), Cell.NEVER, true);
        operation.update(KEY, Consistency.SERIAL, 0, DEADLINE, null, put, this::record);
        completeFetches();
    }

    /** Requests up to eight missing pages per run. */
    private static int usePages(AtomicExecutor operation, int count) {
        List<PageName> missing = IntStream.range(0, count)
                .mapToObj(i -> new PageName(new CollectionId(KEY.slot(), 1, 1), 2L * i, CHECKSUM))
                .filter(name -> operation.pages(KEY).page(name) == null)
                .limit(8)
                .toList();
        if (!missing.isEmpty()) {
            throw new MissingPages(missing);
        }
        return count;
    }

    private static TypedValue newList(AtomicExecutor operation, int pages) {
        Root root = Root.create(TypedValue.Kind.PAGED_LIST, 1, operation.pages(KEY));
        for (int i = 0; i < pages; i++) {
            root.tree(0).insert(i, PAGE);
        }
        return root.encode();
    }

    private void record(CasOutcome<?> outcome) {
        if (outcome instanceof CasOutcome.Failed<?> failed) {
            failures.add(failed.failure());
        } else {
            successes++;
        }
    }

    private void completeFetches() {
        while (!fetches.isEmpty()) {
            fetches.remove().run();
        }
    }

    /** Has every page, delays fetches and records writes. Its clock is fixed. */
    private final class FakeNode implements AtomicBackend, Clock {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public Ring ring() {
            return RingPlanner.first(1, 1, List.of(new Member(new NodeId(1, 1), "a", "a", 7000, "region", "zone", 1)));
        }

        @Override
        public Loop loopOf(Key key) {
            throw new UnsupportedOperationException();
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
        public void call(Key key, ClientRequest request, WaitRecorder waits, Consumer<ClientReply> callback) {
            if (request instanceof ClientRequest.GetAll get) {
                ClientReply.Result page = new ClientReply.Value(
                        new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(PAGE)), null, 1, List.of());
                fetches.add(() -> callback.accept(new ClientReply.Many(
                        0, 0, Collections.nCopies(get.keys().size(), page))));
            } else {
                writes.add(request);
            }
        }

        @Override
        public <R> void step(
                Key key,
                Consistency level,
                long deadlineNanos,
                UpdateFunction<R> step,
                WaitRecorder waits,
                Consumer<CasOutcome<R>> callback) {
            writes.add(step);
        }

        @Override
        public <R> void submit(AtomicRequest<R> request, Executor callerLoop, Consumer<CasOutcome<R>> callback) {
            Cell absent = new Cell.Tombstone(Version.ZERO);
            if (request instanceof AtomicRequest.Transaction<R> transaction) {
                TransactionView view = Reflection.newProxy(
                        TransactionView.class, (proxy, method, arguments) -> switch (method.getName()) {
                            case "get" -> absent;
                            case "wallMillis" -> 0L;
                            case "wrongRuns" -> 0;
                            case "hasTags" -> false;
                            default -> writes.add(method);
                        });
                var _ = transaction
                        .function()
                        .run(view)
                        .thenAccept(result -> callback.accept(new CasOutcome.Done<>(result, null, 0)));
                return;
            }
            Update<R> step = ((AtomicRequest.OneKey<R>) request).function().applyToCell(absent, 0);
            if (!(step instanceof Update.Keep<R>)) {
                writes.add(step);
            }
            callback.accept(new CasOutcome.Done<>(step.result(), null, 0));
        }
    }
}
