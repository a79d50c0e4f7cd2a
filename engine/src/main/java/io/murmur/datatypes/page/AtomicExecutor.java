package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.MemoryQuota;
import io.murmur.spi.Publisher;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the atomic operations and transactions of one command, and gives it access to large collections. The command's
 * functions are synchronous, and let {@link MissingPages} propagate. The executor then fetches the pages and calls the
 * function again. Each such call is a <em>run</em>; see {@link RunResult}.
 *
 * <p>Not thread-safe: start one request at a time, on the caller's event loop. Callbacks run there too. Times are on
 * the monotonic clock. A missing or damaged page is reported as {@link Failure.StorageFailed}.
 *
 * <p>The pages in use count against a budget of the node, and {@link Failure.Overloaded} reports that it is exhausted.
 * {@link #update}, {@link #transact} and {@link #read} release the pages. A caller that runs a function itself must
 * call {@link #unpin} afterwards.
 */
public final class AtomicExecutor implements PageSource {
    /** The failure of a command whose pages do not fit into the node's budget. Such a command has no effect. */
    public static final Failure BUDGET_EXHAUSTED =
            new Failure.Overloaded("too many large commands on collections are running; retry, or use smaller ranges");

    /** Maximum number of elements that one command of a transaction, or one read, decodes on an event loop. */
    static final int MAX_ELEMENTS_ON_LOOP = 10_000;

    static final int UNLIMITED = Integer.MAX_VALUE;

    /** Maximum number of pages that one run looks up on an event loop. */
    private static final int MAX_LOOKUPS_ON_LOOP = 1000;

    /** Minimum timeout for the page requests of a request that may outlive its deadline. */
    private static final long MIN_PAGE_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

    /** Timeout for one step of a long task, such as copying a batch of pages. Equals the default write timeout. */
    private static final long STEP_TIMEOUT_NANOS = Duration.ofSeconds(20).toNanos();

    private final PageStore store;
    private final Executor loop;
    private final WaitRecorder waits;
    private @Nullable Caller caller;
    private @Nullable Publisher publisher;
    private @Nullable PinnedPages pinned;
    private MemoryQuota.@Nullable Account runMemory;
    private @Nullable FreshIds ids;
    private @Nullable CollectionCopies copies;
    private @Nullable StringUploads uploads;
    private Consistency changeLevel = Consistency.SERIAL;
    private long changeDeadlineNanos;

    /** The keys at which a run has found tags. A root cannot carry tags, so the strings of these keys stay flat. */
    private Set<Key> taggedKeys = Set.of();

    private int maxElements = UNLIMITED;
    private int lookups;
    private boolean isLastInBatch = true;

    /** The command that uses an executor. Thread-safe. */
    public interface Caller extends Requester {

        /** Returns the threads for the command's slow functions. */
        Workers workers();

        /** Returns the command's place in the queues of its keys, or null unless it can block. */
        default KeyWaiters.@Nullable Waiter waiter() {
            return null;
        }
    }

    AtomicExecutor(PageStore store, Executor loop, WaitRecorder waits) {
        this.store = store;
        this.loop = loop;
        this.waits = waits;
    }

    /**
     * Binds this executor to a command. Slow functions then run on the command's workers, and a request may exceed its
     * deadline while the client is waiting. Changes must then have no {@link IdempotencyKey}.
     *
     * <p>In an unbound executor, a change without an idempotency key must start its last run soon after it arrives,
     * because its client may have retried it on another node.
     */
    public void runFor(Caller command) {
        caller = command;
    }

    /**
     * Sets the {@linkplain Requester#publisher publisher} of a change. After {@link #runFor}, each run may set another.
     */
    public void setPublisher(@Nullable Publisher ofChange) {
        publisher = ofChange;
    }

    @Nullable
    Publisher publisher() {
        return publisher;
    }

    /** Returns the context in which this operation's functions decode or create the collection at a key. */
    @Override
    public PageContext pages(Key key) {
        return new PageContext() {
            private long elements;

            @Override
            public TreeShape shape() {
                TreeShape shape = isLastInBatch ? store.shape() : store.shape().withLargerRoot();
                return hasTags(key) ? shape.withFlatStrings() : shape;
            }

            @Override
            public @Nullable Page page(PageName name) {
                Page page = pinned().get(key, name);
                elements += page == null ? 0 : page.elementCount();
                if (++lookups > MAX_LOOKUPS_ON_LOOP || elements > maxElements) {
                    beforeSlowWork();
                }
                return page;
            }

            @Override
            public void beforeSlowWork() {
                if (maxElements != UNLIMITED) {
                    throw new RunResult.NeedWorker().toException();
                }
            }

            @Override
            public void releasePages() {
                // Release pages only on a worker. On an event loop, a missing page reruns the whole transaction, which
                // needs all its pages again.
                if (maxElements == UNLIMITED) {
                    unpin();
                }
            }

            @Override
            public TypedValue upload(byte[] content) {
                if (uploads == null) {
                    uploads = new StringUploads(AtomicExecutor.this);
                }
                return uploads.upload(key, content, changeLevel);
            }

            @Override
            public CollectionId newId() {
                if (ids == null) {
                    ids = new FreshIds(store);
                }
                return ids.next(key);
            }
        };
    }

    /**
     * Changes a key atomically. The function may store the key's changed root, a new root, or an uploaded one.
     *
     * @param origin the identity of the operation if its client may retry it, otherwise null
     */
    public <R> void update(
            Key key,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            @Nullable IdempotencyKey origin,
            UpdateFunction<R> function,
            Consumer<CasOutcome<R>> callback) {
        changeLevel = level;
        changeDeadlineNanos = deadlineNanos;
        new AtomicAttempt.OneKey<>(this, key, level, sinceNanos, deadlineNanos, origin, function, callback).submit();
    }

    /**
     * Runs a transaction. In addition to what {@link #update} allows, it may move a root to another key of its cache.
     *
     * @param keys the keys that the task is expected to use, in any order; it may use others too
     */
    public <R> void transact(
            List<Key> keys,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            TransactionRun.Task<R> task,
            Consumer<CasOutcome<R>> callback) {
        if (keys.size() == 1 && !task.isInteractive()) {
            Key key = keys.getFirst();
            update(key, level, sinceNanos, deadlineNanos, null, new OneKeyTask<>(key, task, this), callback);
        } else {
            changeLevel = level;
            changeDeadlineNanos = deadlineNanos;
            new AtomicAttempt.Transaction<>(this, keys, level, sinceNanos, deadlineNanos, task, callback).submit();
        }
    }

    /**
     * Prepares for a read function that the caller invokes directly. Unless {@code isOnWorker}, a function that reads
     * too many pages or elements is aborted with {@link RunResult.NeedWorker}.
     */
    public void startRead(boolean isOnWorker) {
        startRun(false, isOnWorker ? UNLIMITED : MAX_ELEMENTS_ON_LOOP);
    }

    /**
     * Applies a pure function to a cell that the caller has read. Completes synchronously if no page must be fetched.
     * If the cell is so old that a page has been deleted, the function receives the key's current value instead.
     */
    public <R> void read(
            Key key,
            Cell.@Nullable Live cell,
            long deadlineNanos,
            Function<Cell.@Nullable Live, R> reader,
            Consumer<CasOutcome<R>> callback) {
        CasOutcome<R> outcome;
        try {
            outcome = new CasOutcome.Done<>(reader.apply(cell), cell == null ? null : cell.version(), 0);
        } catch (DamagedCollectionException e) {
            outcome = new CasOutcome.Failed<>(PageException.failureOf(e));
        } catch (MissingPages missing) {
            PageRequests requests = requests(deadlineNanos);
            requests.whenDone(
                    fetchForRead(missing, requests)
                            .thenCompose(areFound -> areFound
                                    ? completedFuture(Optional.ofNullable(cell))
                                    : requests.step(key, Consistency.EACH_QUORUM, new RootSteps.Read(false))),
                    current -> read(key, current.orElse(null), deadlineNanos, reader, callback),
                    failure -> {
                        unpin();
                        callback.accept(new CasOutcome.Failed<>(failure));
                    });
            return;
        } catch (RuntimeException e) {
            unpin();
            throw e;
        }
        unpin();
        callback.accept(outcome);
    }

    /**
     * Fetches pages for a caller that reruns its own function. If no replica has a page, the first fetch succeeds,
     * because the root may be stale, and the second fetch of that page fails.
     *
     * @param callback receives null if the function should run again
     */
    public void fetch(MissingPages missing, long deadlineNanos, Consumer<@Nullable Failure> callback) {
        PageRequests requests = requests(deadlineNanos);
        report(requests, fetchForRead(missing, requests), callback);
    }

    /**
     * Fetches pages, and returns whether all were found. If a page is not found and the root of its key has a
     * {@link Fallback}, resolves that fallback.
     */
    private CompletableFuture<Boolean> fetchForRead(MissingPages missing, PageRequests requests) {
        PinnedPages pages = pinned();
        // Check with a plain read first. Resolving uses Paxos, which would wait if the caller is a transaction that has
        // locked the key.
        Function<Key, CompletableFuture<Void>> resolve = key -> requests.get(key)
                .thenCompose(cell -> Fallback.of(cell.orElse(null)) == null
                        ? completedFuture(null)
                        : resolve(key, Consistency.EACH_QUORUM, requests.deadlineNanos()));
        return pages.fetch(missing, requests)
                .thenCompose(areFound -> areFound
                        ? completedFuture(true)
                        : PageRequests.inSequence(pages.incompleteKeys(), resolve)
                                .thenApply(done -> false));
    }

    /**
     * Returns the root of a copy of a collection, for a function of {@link #transact} to store at {@code target}. May
     * end the run, and repeat it after the pages have been copied.
     */
    public TypedValue copy(StoredRoot root, Key source, Key target, Consistency serial) {
        if (copies == null) {
            copies = new CollectionCopies(this);
        }
        return copies.copy(root, source, target, serial);
    }

    /** Releases the pages used so far, which then no longer count towards the command's limits or the node's budget. */
    public void unpin() {
        if (pinned != null) {
            pinned.close();
            pinned = null;
        }
    }

    /**
     * Starts uploading a collection of any size, and returns its id. Continue on any node with {@link #writePages}, and
     * store the root with {@link #update}. An upload expires after a pause of {@link PageSettings#uploadLease}.
     */
    public void beginUpload(
            Key key, Consistency serial, long deadlineNanos, Consumer<CasOutcome<CollectionId>> callback) {
        PageRequests requests = requests(deadlineNanos);
        reportResult(requests, requests.beginUpload(key, serial), callback);
    }

    /**
     * Writes one or more pages of an upload. Idempotent.
     *
     * @param callback receives null on success
     */
    public void writePages(
            Key key, Consistency serial, List<Page> pages, long deadlineNanos, Consumer<@Nullable Failure> callback) {
        PageRequests requests = requests(deadlineNanos);
        report(requests, requests.upload(key, serial, pages), callback);
    }

    /**
     * Reads pages of one collection without caching them. The result is in no particular order, omits missing pages,
     * and never exceeds {@code maxBytes}.
     */
    public void readSomePages(
            Key key,
            List<PageName> names,
            int maxBytes,
            long deadlineNanos,
            Consumer<CasOutcome<List<Page>>> callback) {
        PageRequests requests = requests(deadlineNanos);
        List<Page> pages = new ArrayList<>();
        long[] bytes = {0};
        CompletableFuture<Void> read = requests.read(
                key.cache(),
                names,
                page -> {
                    bytes[0] += page.content().length;
                    if (bytes[0] <= maxBytes) {
                        pages.add(page);
                    }
                },
                () -> bytes[0] > maxBytes);
        reportResult(requests, read.thenApply(done -> pages), callback);
    }

    /**
     * Keeps the pages of a collection for {@code duration}, even if its key is changed or deleted. The caller must have
     * read the root less than {@link PageSettings#grace} ago.
     *
     * @param callback receives null on success
     */
    public void retain(
            Key key,
            Consistency serial,
            CollectionId id,
            Duration duration,
            long deadlineNanos,
            Consumer<@Nullable Failure> callback) {
        PageRequests requests = requests(deadlineNanos);
        report(requests, requests.updateOwner(key, id, serial, new OwnerRecord.Retain(duration)), callback);
    }

    private static void report(
            PageRequests requests, CompletableFuture<?> future, Consumer<@Nullable Failure> callback) {
        requests.whenDone(future, done -> callback.accept(null), failure -> callback.accept(failure));
    }

    private static <R> void reportResult(
            PageRequests requests, CompletableFuture<R> future, Consumer<CasOutcome<R>> callback) {
        requests.whenDone(
                future,
                result -> callback.accept(new CasOutcome.Done<>(result, null, 0)),
                failure -> callback.accept(new CasOutcome.Failed<>(failure)));
    }

    <R> void submit(AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
        store.cluster().submit(request, loop, callback);
    }

    PageStore store() {
        return store;
    }

    Executor loop() {
        return loop;
    }

    WaitRecorder waits() {
        return waits;
    }

    Workers workers() {
        return caller == null ? loop::execute : caller.workers();
    }

    /** Returns whether a network partition could have hidden that the client of a request has given up. */
    boolean mayHaveMissedDisconnect(long sinceNanos) {
        return store.cluster().wasIsolatedSince(sinceNanos + Requester.MIN_CLIENT_TIMEOUT_NANOS);
    }

    long nowNanos() {
        return store.clock().monotonicNanos();
    }

    boolean mayOutliveDeadline() {
        return caller != null;
    }

    KeyWaiters.@Nullable Waiter waiter() {
        return caller == null ? null : caller.waiter();
    }

    boolean isClientWaiting() {
        return caller != null && caller.isClientWaiting();
    }

    /** Throws a {@link PageException} if the request may outlive its deadline and its client is no longer waiting. */
    void requireWaitingClient() {
        if (mayOutliveDeadline() && !isClientWaiting()) {
            throw new PageException(Failure.Timeout.of(Failure.Timeout.Cause.PAGES));
        }
    }

    void onTagsFound(Key key) {
        if (taggedKeys.isEmpty()) {
            taggedKeys = new HashSet<>();
        }
        taggedKeys.add(key);
    }

    boolean hasTags(Key key) {
        return !taggedKeys.isEmpty() && taggedKeys.contains(key);
    }

    PageRequests requestsBetweenRuns(long deadlineNanos) {
        long now = nowNanos();
        boolean isExtended = mayOutliveDeadline() && deadlineNanos - now < MIN_PAGE_TIMEOUT_NANOS;
        return requests(isExtended ? now + MIN_PAGE_TIMEOUT_NANOS : deadlineNanos);
    }

    /**
     * Returns the page requests for one step of a long task. After {@link #runFor}, each step has its own timeout.
     * Otherwise all steps share the deadline of the change.
     */
    PageRequests newRequests() {
        return requests(mayOutliveDeadline() ? nowNanos() + STEP_TIMEOUT_NANOS : changeDeadlineNanos);
    }

    /** Ends the current run if the cell is a root whose pages may be missing in the quorum of the change's level. */
    void requireResolved(Key key, Cell cell) {
        if (store.fallbacks().isUnresolved(cell, changeLevel)) {
            throw new RunResult.Restart(() -> resolve(key, changeLevel, changeDeadlineNanos)).toException();
        }
    }

    private CompletableFuture<Void> resolve(Key key, Consistency level, long deadlineNanos) {
        return mayOutliveDeadline()
                ? store.fallbacks().resolve(key, level)
                : store.fallbacks().resolveUntil(key, level, deadlineNanos);
    }

    PageRequests requests(long deadlineNanos) {
        return new PageRequests(store, loop, deadlineNanos, waits);
    }

    PinnedPages pinned() {
        if (pinned == null) {
            pinned = new PinnedPages(store);
        }
        return pinned;
    }

    /** Starts a run in which a command that decodes more than {@code elementLimit} elements needs a worker. */
    void startRun(boolean isRerun, int elementLimit) {
        maxElements = caller == null ? UNLIMITED : elementLimit;
        lookups = 0;
        if (ids != null) {
            ids.startRun(isRerun);
        }
    }

    /** Records whether the current request is the last of its Paxos batch, and so creates the batch's pages. */
    void setLastInBatch(boolean isLast) {
        isLastInBatch = isLast;
    }

    /** Returns the account for the memory of a new run, which replaces that of the previous run. */
    MemoryQuota.Account newRunMemory() {
        releaseRunMemory();
        runMemory = store.workingMemory().newAccount();
        return runMemory;
    }

    void releaseRunMemory() {
        if (runMemory != null) {
            runMemory.close();
        }
    }

    void endRequest() {
        releaseRunMemory();
        isLastInBatch = true;
        startRun(false, UNLIMITED);
        unpin();
    }

    /** Makes the next run create its collections with new ids. */
    void discardIds() {
        if (ids != null) {
            ids.startRun(false);
        }
    }

    boolean hasCreated(CollectionId id) {
        return ids != null && ids.contains(id);
    }
}
