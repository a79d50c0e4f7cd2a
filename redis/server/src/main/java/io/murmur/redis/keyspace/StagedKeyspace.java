package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.redis.pubsub.KeyspaceNotifier;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandRecorder;
import io.murmur.redis.session.StagingArea;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory view of the keys of a transaction or script. Operations complete synchronously, and writes are buffered
 * until the commit. Not thread-safe.
 *
 * <p>A key that was not loaded appears to be absent. The attempt is then a dry run, valid only if that is true. It
 * continues, so that one attempt can discover many {@linkplain #missingKeys missing keys}.
 */
public final class StagedKeyspace implements Keyspace, StagingArea {

    private static final String WHOLE_KEYSPACE_ERROR =
            "ERR commands on the whole keyspace are not allowed in a transaction or a script";

    /** Ends a dry run that has discovered too many keys or cannot read one. Scripts cannot catch it. */
    private static final class DryRunEnded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private DryRunEnded() {
            super(null, null, false, false);
        }
    }

    /**
     * Thrown when a command first needs an asynchronous step, such as loading function libraries. The transaction
     * restarts after that step.
     */
    static final class PreparationNeeded extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient BiConsumer<CommandCall, Runnable> preparation;

        private PreparationNeeded(BiConsumer<CommandCall, Runnable> preparation) {
            super(null, null, false, false);
            this.preparation = preparation;
        }

        /** Runs the preparation, and then {@code restart}. */
        void prepare(CommandCall call, Runnable restart) {
            preparation.accept(call, restart);
        }
    }

    /** Thrown when a transaction or read is too slow for an event loop. It restarts on a worker thread. */
    static final class WorkerNeeded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        WorkerNeeded() {
            super(null, null, false, false);
        }
    }

    /** Where an attempt runs, which determines the time limit of a script. */
    enum Mode {
        /** On a shard's event loop, where it delays all other requests. */
        SHARD(Duration.ofMillis(10)),

        /** On a shard's event loop, after an attempt on a worker thread. Ends before waiters abort the transaction. */
        SHARD_RETRY(Duration.ofMillis(200)),

        /** On a worker thread. The limit equals the time after which Redis accepts {@code SCRIPT KILL}. */
        WORKER(Duration.ofSeconds(5));

        private final long timeoutNanos;

        Mode(Duration timeout) {
            this.timeoutNanos = timeout.toNanos();
        }

        long timeoutNanos() {
            return timeoutNanos;
        }
    }

    /** Each change of a paged collection decodes and encodes its root, so more of them would stall the event loop. */
    private static final int MAX_PAGED_CHANGES_ON_SHARD = 1000;

    private final KeyspaceNotifier notifier;
    private final Function<Key, PageContext> pages;
    private final List<Key> loadedKeys;
    private final List<Cell> states;
    private final boolean[] isUsed;
    private final BitSet written = new BitSet();
    private final List<Runnable> afterCommit = new ArrayList<>();
    private final DetachedPages detached = new DetachedPages();
    private final long wallMillis;
    private final long startMillis;
    private final long leadMillis;
    private final Mode mode;
    private final RandomGenerator random;

    /** The index in {@link #states} of each key that was accessed but not loaded, in order of access. */
    private final Map<Key, Integer> missing = new LinkedHashMap<>();

    private Function<Key, @Nullable Cell> guess = key -> new Cell.Tombstone(Version.ZERO);
    private Consumer<MissingPages> fetcher = absent -> {
        throw absent;
    };
    private @Nullable CollectionCopies copies;
    private @Nullable CommandRecorder commands;
    private int pagedChanges;

    /**
     * Creates a view of the given keys.
     *
     * @param keys the keys, sorted and distinct
     * @param current the current cell of each key, in the same order
     * @param seed the seed of {@link #random}
     * @param notifier publishes keyspace notifications after the commit
     */
    StagedKeyspace(
            List<Key> keys,
            List<Cell> current,
            long wallMillis,
            long startMillis,
            long leadMillis,
            Mode mode,
            long seed,
            KeyspaceNotifier notifier,
            Function<Key, PageContext> pages) {
        this.pages = pages;
        this.notifier = notifier;
        this.wallMillis = wallMillis;
        this.startMillis = startMillis;
        this.leadMillis = leadMillis;
        this.mode = mode;
        this.random = new SplittableRandom(seed);
        this.loadedKeys = keys;
        this.states = new ArrayList<>(current);
        this.isUsed = new boolean[keys.size()];
    }

    /**
     * Returns the cells to commit, in key order. Unchanged keys have their instances from {@code current}.
     *
     * @param keys the loaded keys, or after a dry run the keys that {@link #areMissingKeysAbsent} has accepted
     */
    List<Cell> states(List<Key> keys, List<Cell> current) {
        if (missing.isEmpty() && detached.isEmpty()) {
            return states;
        }
        List<Cell> next = new ArrayList<>(current);
        for (int position = 0; position < keys.size(); position++) {
            int index = indexOf(keys.get(position));
            if (written.get(index)) {
                next.set(position, withDetachedPages(keys.get(position), states.get(index)));
            }
        }
        return next;
    }

    private Cell withDetachedPages(Key key, Cell cell) {
        if (detached.isEmpty()
                || !(cell instanceof Cell.Live live)
                || !live.value().isPaged()) {
            return cell;
        }
        TypedValue value = detached.attach(StoredRoot.of(live.value()), pages.apply(key));
        return value.length() == live.value().length()
                ? cell
                : new Cell.Live(Version.ZERO, live.expiresAtMillis(), value);
    }

    /** Returns whether sorted keys and their cells confirm a dry run, in which all missing keys appeared absent. */
    boolean areMissingKeysAbsent(List<Key> keys, List<Cell> current) {
        return missing.keySet().stream()
                .mapToInt(key -> Collections.binarySearch(keys, key))
                .allMatch(index -> index >= 0 && current.get(index) instanceof Cell.Tombstone);
    }

    private int indexOf(Key key) {
        Integer index = missing.get(key);
        return index == null ? Collections.binarySearch(loadedKeys, key) : index;
    }

    /** Returns the time limit for a script, in nanoseconds. */
    public long timeoutNanos() {
        return mode.timeoutNanos();
    }

    /** Returns the exception to throw when a script exceeds the time limit. */
    public RuntimeException timeoutException() {
        return mode == Mode.WORKER
                ? new CommandException("ERR the script exceeded the time limit of " + timeoutNanos() / 1_000_000
                        + " ms; split it into smaller steps")
                : new WorkerNeeded();
    }

    @Override
    public void requireWorkerThread() {
        if (mode == Mode.SHARD) {
            throw new WorkerNeeded();
        }
    }

    /**
     * Returns an exception that aborts this attempt and restarts the transaction after an asynchronous step.
     *
     * @param preparation receives the enclosing command and a callback to run on completion
     */
    public static RuntimeException restartAfter(BiConsumer<CommandCall, Runnable> preparation) {
        return new PreparationNeeded(preparation);
    }

    @Override
    public void afterCommit(Runnable task) {
        afterCommit.add(task);
    }

    @Override
    public CommandRecorder recorderFor(ClientSession session) {
        CommandRecorder recorder = commands;
        if (recorder == null) {
            recorder = session.newRecorder();
            commands = recorder;
            afterCommit(recorder::publish);
        }
        return recorder;
    }

    /** Returns the tasks to run after the commit. */
    List<Runnable> afterCommit() {
        return afterCommit;
    }

    /** Returns the current {@linkplain Cell#valueOrTombstone value or tombstone} of a key. */
    public Cell currentCell(Key key) {
        return Placeholders.toTombstone(Cell.valueOrTombstone(states.get(use(key)), wallMillis));
    }

    /**
     * Returns the keys that were accessed but not loaded, in order of access. Only the first is certain to be needed,
     * because later accesses may depend on its value.
     */
    Set<Key> missingKeys() {
        return missing.keySet();
    }

    /** Makes missing keys appear with the cells that {@code reader} returns, instead of as absent. Null ends the run. */
    void readMissingKeysWith(Function<Key, @Nullable Cell> reader) {
        guess = reader;
    }

    /** Makes reads and changes wait for missing pages, instead of ending the attempt. */
    void fetchMissingPagesWith(Consumer<MissingPages> blockingFetcher) {
        fetcher = blockingFetcher;
    }

    void uploadCopiesWith(CollectionCopies uploader) {
        copies = uploader;
    }

    /** Returns the root of an independent copy of a paged collection. Call it within the target's change function. */
    public TypedValue copyOf(StoredRoot staged, Key source, Key target) {
        StoredRoot root = StoredRoot.of(detached.attach(staged, pages.apply(source)));
        return copies == null
                ? CollectionCopies.inline(root, source, target, pages)
                : copies.copy(root, source, target, pages);
    }

    /** Runs a transaction body. On a worker thread, undoes and repeats it if it lacks pages. */
    <R> R run(TransactionBody<R> work) {
        if (mode != Mode.WORKER) {
            return work.run(this);
        }
        List<Cell> savedStates = List.copyOf(states);
        int savedTasks = afterCommit.size();
        return withPages(() -> {
            Collections.copy(states, savedStates);
            afterCommit.subList(savedTasks, afterCommit.size()).clear();
            return work.run(this);
        });
    }

    private <R> R withPages(Supplier<R> function) {
        while (true) {
            try {
                return function.get();
            } catch (MissingPages e) {
                fetcher.accept(e);
            }
        }
    }

    @Override
    public long startMillis() {
        return startMillis;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    /** Returns whether the transaction has read or written a key. */
    public boolean hasUsed(Key key) {
        int index = Collections.binarySearch(loadedKeys, key);
        return index >= 0 ? isUsed[index] : missing.containsKey(key);
    }

    /** Marks a key as used and returns its index. */
    private int use(Key key) {
        int index = Collections.binarySearch(loadedKeys, key);
        if (index < 0) {
            return useMissing(key);
        }
        isUsed[index] = true;
        return index;
    }

    private int useMissing(Key key) {
        Integer known = missing.putIfAbsent(key, states.size());
        if (known != null) {
            return known;
        }
        Cell cell = missing.size() > TransactionFunction.MAX_KEYS ? null : guess.apply(key);
        if (cell == null) {
            throw new DryRunEnded();
        }
        states.add(cell);
        return states.size() - 1;
    }

    private int use(CommandCall call, byte[] bytes) {
        return use(new Key(call.cache().name(), call.keyKind(), bytes));
    }

    private Cell.@Nullable Live liveCell(int index) {
        return Placeholders.toNull(Cell.visible(states.get(index), wallMillis));
    }

    private void stageWrite(int index, TypedValue value, long expiresAtMillis) {
        written.set(index);
        states.set(index, new Cell.Live(Version.ZERO, expiresAtMillis, value));
    }

    private void remove(int index) {
        if (Cell.visible(states.get(index), wallMillis) != null) {
            written.set(index);
            states.set(index, new Cell.Tombstone(Version.ZERO));
        }
    }

    private void notifyAfterCommit(CommandCall call, byte[] key, KeyChange keyChange) {
        if (!call.cache().events().isEmpty()) {
            afterCommit(() -> notifier.changed(call, key, keyChange));
        }
    }

    private <R> R applyChange(CommandCall call, byte[] bytes, UpdateFunction<R> change) {
        int index = use(call, bytes);
        Cell.Live before = liveCell(index);
        UpdateFunction.Update<R> step = withPages(() -> change.apply(before, wallMillis));
        KeyChange keyChange = KeyChange.of(before, step);
        if (keyChange != null) {
            notifyAfterCommit(call, bytes, keyChange);
        }
        switch (step) {
            // A deletion also removes a placeholder, which its function does not see.
            case UpdateFunction.Update.Keep<R> ignored when change.isDeletion() -> remove(index);
            case UpdateFunction.Update.Keep<R> ignored -> {}
            case UpdateFunction.Update.Put<R> put
            when put.value().isPaged() -> {
                if (++pagedChanges > MAX_PAGED_CHANGES_ON_SHARD) {
                    requireWorkerThread();
                }
                stageWrite(
                        index, detached.detach(put.value(), pages(call, bytes).shape()), put.expiresAtMillis());
            }
            case UpdateFunction.Update.Put<R> put -> stageWrite(index, put.value(), put.expiresAtMillis());
            case UpdateFunction.Update.Remove<R> ignored -> remove(index);
        }
        return step.result();
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> callback) {
        callback.accept(liveCell(use(call, key)));
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> callback) {
        List<Cell.@Nullable Live> cells = new ArrayList<>();
        keys.forEach(key -> cells.add(liveCell(use(call, key))));
        callback.accept(cells);
    }

    @Override
    public <R> void read(CommandCall call, byte[] key, Function<Cell.@Nullable Live, R> reader, Consumer<R> callback) {
        get(call, key, cell -> callback.accept(withPages(() -> reader.apply(cell))));
    }

    @Override
    public <R> void readAll(
            CommandCall call, List<byte[]> keys, Function<List<Cell.@Nullable Live>, R> reader, Consumer<R> callback) {
        getAll(call, keys, (List<Cell.@Nullable Live> cells) -> callback.accept(withPages(() -> reader.apply(cells))));
    }

    @Override
    public PageContext pages(CommandCall call, byte[] key) {
        return detached.over(pages.apply(new Key(call.cache().name(), key)));
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer callback) {
        callback.accept(
                keys.stream().filter(key -> liveCell(use(call, key)) != null).count());
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] string, long timeToLiveMillis, Runnable callback) {
        TypedValue value = TypedValue.string(string);
        int index = use(call, key);
        notifyAfterCommit(call, key, KeyChange.written(liveCell(index), value, timeToLiveMillis > 0, List.of()));
        stageWrite(index, value, expiresAtMillis(call, timeToLiveMillis, wallMillis));
        callback.run();
    }

    /**
     * Returns the expiry time of a value that is written now.
     *
     * @param timeToLiveMillis the TTL, as in {@link ClientRequest.Put}
     */
    static long expiresAtMillis(CommandCall call, long timeToLiveMillis, long wallMillis) {
        Duration defaultTtl = call.cache().timeToLive();
        long millis = timeToLiveMillis == ClientRequest.TTL_CACHE_DEFAULT && defaultTtl != null
                ? defaultTtl.toMillis()
                : timeToLiveMillis;
        return millis <= 0 ? Cell.NEVER : wallMillis + millis;
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable callback) {
        for (int i = 0; i < pairs.size(); i += 2) {
            put(call, pairs.get(i), pairs.get(i + 1), timeToLiveMillis, () -> {});
        }
        callback.run();
    }

    @Override
    public void delete(CommandCall call, byte[] key, Runnable callback) {
        int index = use(call, key);
        notifyAfterCommit(call, key, KeyChange.removed(liveCell(index)));
        remove(index);
        callback.run();
    }

    @Override
    public <R> void update(CommandCall call, byte[] key, UpdateFunction<R> change, Consumer<R> callback) {
        callback.accept(applyChange(call, key, change));
    }

    @Override
    public <R> void updateEach(
            CommandCall call, List<byte[]> keys, UpdateFunction<R> change, Consumer<List<R>> callback) {
        List<R> results = new ArrayList<>();
        keys.forEach(key -> results.add(applyChange(call, key, change)));
        callback.accept(results);
    }

    @Override
    public <R> void transact(CommandCall call, List<byte[]> keys, TransactionBody<R> work, Consumer<R> callback) {
        callback.accept(run(work));
    }

    @Override
    public void clear(CommandCall call, Runnable callback) {
        throw new CommandException(WHOLE_KEYSPACE_ERROR);
    }

    @Override
    public void count(CommandCall call, int firstSlot, int lastSlot, Consumer<OptionalLong> callback) {
        throw new CommandException(WHOLE_KEYSPACE_ERROR);
    }

    @Override
    public void list(
            CommandCall call,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyspacePage> callback) {
        throw new CommandException(WHOLE_KEYSPACE_ERROR);
    }

    @Override
    public int lastSlotOfPartition(int slot) {
        return slot;
    }

    @Override
    public long leadMillis() {
        return leadMillis;
    }

    @Override
    public long wallMillis() {
        return wallMillis;
    }
}
