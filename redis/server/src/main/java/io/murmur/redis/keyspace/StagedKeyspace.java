package io.murmur.redis.keyspace;

import com.google.common.collect.ClassToInstanceMap;
import com.google.common.collect.MutableClassToInstanceMap;
import io.murmur.datatypes.page.DetachedPages;
import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.Publication;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.WriteBehindGuard;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.CommitMessages;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.redis.pubsub.KeyspaceNotifier;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandRecorder;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.StagingArea;
import io.murmur.spi.Publisher;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The keys as one run of a transaction or script sees them. Operations other than listings complete synchronously, and
 * writes are buffered until the commit. Not thread-safe.
 */
public final class StagedKeyspace implements Keyspace, StagingArea {

    /** More accesses to keys would stall the event loop. */
    private static final int MAX_ACCESSES_ON_LOOP = 10_000;

    /** Each write of a paged collection encodes its root, so it counts as this many accesses. */
    private static final int PAGED_CHANGE_ACCESSES = 8;

    /** The services that all runs of a transaction share. The methods that block are called only on a worker thread. */
    interface Environment extends PageSource {

        /** Returns the keyspace outside the transaction. */
        Keyspace cluster();

        /** Implements {@link StagingArea#startNanos}. */
        long startNanos();

        /** Returns a new time in microseconds for a command of the current run, whose time is {@code wallMillis}. */
        long uniqueMicros(long wallMillis);

        /** Returns what the transaction locks for its listings. */
        ListingLocks listingLocks();

        /** Implements {@link StagedKeyspace#scripts}. */
        ScriptPlacement scripts();

        /** Returns whether a command is blocked on a key, on any node. */
        boolean hasBlockedCommand(Key key);

        /** Returns the root of an independent copy of a paged collection. */
        TypedValue copy(StoredRoot root, Key source, Key target);

        /** Blocks until pages are in memory. A failure aborts the transaction. */
        void awaitPages(MissingPages missing);

        /**
         * Starts a read outside the transaction.
         *
         * @return a supplier that blocks until the result has arrived; a failure aborts the transaction
         */
        <T> Supplier<T> startRead(CommandCall call, BiConsumer<CommandCall, Consumer<T>> request);

        /** Starts a step on the connection's event loop. A failure becomes the transaction's reply. */
        CompletableFuture<?> prepare(CommandCall call, BiConsumer<CommandCall, Runnable> step);
    }

    private final TransactionRun run;
    private final Environment environment;
    private final Channels channels;
    private final List<Runnable> afterCommit = new ArrayList<>();
    private final DetachedPages detached;
    private final long wallMillis;
    private final RandomGenerator random;
    private @Nullable CommandRecorder commands;
    private @Nullable CommitMessages messages;
    private @Nullable StagedListings listings;
    private @Nullable OpenCollections collections;
    private @Nullable PipelinedPushes pushes;
    private @Nullable ClassToInstanceMap<Object> attachments;
    private long replyDelayNanos;
    private int accesses;
    private long writeCount;
    private boolean isEnding;

    /** The time of the current script or transaction, or 0 until it asks for that. */
    private long micros;

    /**
     * Creates the keyspace of a run.
     *
     * @param seed the seed of {@link #random}
     * @param channels publishes messages after the commit
     */
    StagedKeyspace(TransactionRun run, Environment environment, long seed, Channels channels) {
        this.run = run;
        this.environment = environment;
        this.detached = new DetachedPages(environment, run.maxMemoryBytes() / 2);
        this.channels = channels;
        this.wallMillis = run.wallMillis();
        this.random = new SplittableRandom(seed);
    }

    /** Runs the body of the transaction, and completes the roots that it has written. */
    <R> R run(TransactionBody<R> work) {
        R result = work.run(this);
        isEnding = true;
        if (collections != null) {
            collections.closeAll();
        }
        if (listings != null && writeCount > 0) {
            environment.listingLocks().guards().forEach(guard -> run.put(guard, new Cell.Tombstone(Version.ZERO)));
        }
        for (Key key : detached.isEmpty() ? List.<Key>of() : run.writtenKeys()) {
            if (run.written(key) instanceof Cell.Live live && live.value().isPaged()) {
                StoredRoot root = StoredRoot.of(live.value());
                run.put(key, live.withValue(withPages(() -> detached.attach(root, key))));
            }
        }
        return result;
    }

    /**
     * Returns the decoded collections that the commands share, or null if a command must decode its own copy. That is
     * so on a worker thread, and for keyspace notifications, which describe the cell after each command.
     */
    public @Nullable OpenCollections collections(CommandCall call) {
        if (run.isOnWorker() || !call.cache().events().isEmpty()) {
            return null;
        }
        if (collections == null) {
            collections = new OpenCollections(this, call.session().nanoTime());
        }
        return collections;
    }

    /** Returns the engine's view of this run, for internal records that no command can address. */
    public TransactionRun transactionRun() {
        return run;
    }

    /** Returns a number that grows with each write. */
    public long writeCount() {
        return writeCount;
    }

    void onWrite() {
        writeCount++;
    }

    /** Returns the current time in microseconds, which unlike {@link #wallMicros} advances during the run. */
    public long clockMicros(CommandCall call) {
        return environment.cluster().wallMicros(call);
    }

    /** Returns whether this run is on a worker thread. */
    public boolean isOnWorker() {
        return run.isOnWorker();
    }

    /** Returns the placement of the transaction's scripts. */
    public ScriptPlacement scripts() {
        return environment.scripts();
    }

    @Override
    public void requireWorkerThread() {
        if (!run.isOnWorker()) {
            throw new RunResult.NeedWorker().toException();
        }
    }

    /**
     * Returns an exception that releases the transaction's keys, and restarts it after an asynchronous step.
     *
     * @param call a command within the transaction
     * @param step receives a command outside the transaction, with the same cache and levels, and a callback
     */
    public static RuntimeException restartAfter(CommandCall call, BiConsumer<CommandCall, Runnable> step) {
        Environment environment = ((StagedKeyspace) Objects.requireNonNull(call.stagingArea())).environment;
        return new RunResult.Restart(() -> environment.prepare(call, step)).toException();
    }

    @Override
    public void afterCommit(Runnable task) {
        afterCommit.add(task);
    }

    @Override
    public <T> void attach(Class<T> type, T state) {
        if (attachments == null) {
            attachments = MutableClassToInstanceMap.create();
        }
        attachments.putInstance(type, state);
    }

    @Override
    public <T> @Nullable T attachment(Class<T> type) {
        return attachments == null ? null : attachments.getInstance(type);
    }

    @Override
    public void delayReply(long nanos) {
        replyDelayNanos = Math.max(replyDelayNanos, nanos);
    }

    long replyDelayNanos() {
        return replyDelayNanos;
    }

    @Override
    public void publish(Publication message) {
        messages().add(message);
    }

    @Override
    public void reserve(long bytes) {
        run.reserve(bytes);
    }

    private CommitMessages messages() {
        if (messages == null) {
            messages = new CommitMessages(channels, this::reserve);
            afterCommit(messages::publish);
        }
        return messages;
    }

    /** Returns the publisher of this run's messages, or null if it has none. */
    @Nullable
    Publisher publisher() {
        return messages == null ? null : messages.ifAny();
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
        countAccesses(1);
        return Placeholders.toTombstone(Cell.valueOrTombstone(cell(key), wallMillis));
    }

    /** Returns a root of this run in a form that can be read without the run. */
    TypedValue selfContained(TypedValue root, Key key) {
        return detached.isEmpty() ? root : detached.attach(StoredRoot.of(root), key);
    }

    /** Returns the root of an independent copy of a paged collection. Call it within the target's change function. */
    public TypedValue copyOf(StoredRoot staged, Key source, Key target) {
        return environment.copy(StoredRoot.of(detached.attach(staged, source)), source, target);
    }

    /** Applies a function. On a worker thread, waits for missing pages instead of ending the run. */
    private <R> R withPages(Supplier<R> function) {
        while (true) {
            try {
                return function.get();
            } catch (MissingPages e) {
                if (!run.isOnWorker()) {
                    throw e;
                }
                environment.awaitPages(e);
            }
        }
    }

    /** Starts the next command of a pipeline, which has its own time although it shares the commit. */
    public void startCommand() {
        micros = 0;
    }

    /** Starts to observe the pushes of a pipeline's commands. Call it before the first one. */
    public PipelinedPushes observePushes() {
        pushes = new PipelinedPushes(this, run);
        return pushes;
    }

    /** Counts the hits and misses of a pipelined read after the commit, as if it had run alone. */
    public void countReads(ResolvedCommand read) {
        for (byte[] name : read.keyArguments()) {
            Key key = new Key(read.cache().name(), name);
            boolean isFound = liveCell(key) != null;
            afterCommit(() -> environment.cluster().countRead(key, isFound));
        }
    }

    @Override
    public long startNanos() {
        return environment.startNanos();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    /** Returns whether the transaction has read or written a key. */
    public boolean hasUsed(Key key) {
        return run.keys().contains(key);
    }

    Key use(CommandCall call, byte[] bytes) {
        countAccesses(1);
        Key key = new Key(call.cache().name(), call.keyKind(), bytes);
        if (pushes != null && environment.hasBlockedCommand(key)) {
            pushes.onUse(key);
        }
        return key;
    }

    private void countAccesses(int count) {
        accesses += count;
        if (accesses > MAX_ACCESSES_ON_LOOP) {
            requireWorkerThread();
        }
    }

    private Cell cell(Key key) {
        if (collections != null) {
            collections.flush(key);
        }
        return run.get(key);
    }

    Cell.@Nullable Live liveCell(Key key) {
        return Placeholders.toNull(Cell.visible(cell(key), wallMillis));
    }

    private void stageWrite(Key key, TypedValue value, long expiresAtMillis, boolean keepsTags) {
        stage(key, new Cell.Live(Version.ZERO, expiresAtMillis, value), keepsTags);
    }

    private void remove(Key key) {
        if (Cell.visible(cell(key), wallMillis) != null) {
            stage(key, new Cell.Tombstone(Version.ZERO), false);
        }
    }

    private void stage(Key key, Cell cell, boolean keepsTags) {
        run.put(key, cell, keepsTags);
        onWrite();
        if (collections != null) {
            collections.discard(key);
        }
        if (listings != null) {
            listings.onWrite(key);
        }
    }

    private void notifyAfterCommit(CommandCall call, byte[] key, KeyChange keyChange) {
        if (!call.cache().events().isEmpty()) {
            messages().notifier().changed(call, key, keyChange);
        }
    }

    /** Returns the value of a key, and reports a {@linkplain KeyspaceNotifier#missed miss} if it has none. */
    private Cell.@Nullable Live lookUp(CommandCall call, Key key, boolean isUpdate) {
        Cell.Live cell = liveCell(key);
        if (cell == null && call.cache().events().contains(KeyEvent.MISS)) {
            messages().notifier().missed(call, key.bytes(), isUpdate);
        }
        return cell;
    }

    private <R> R applyChange(CommandCall call, byte[] bytes, UpdateFunction<R> change) {
        Key key = use(call, bytes);
        Cell.Live before = lookUp(call, key, true);
        UpdateFunction.Update<R> step = withPages(() -> change.apply(before, wallMillis));
        KeyChange keyChange = KeyChange.of(before, step);
        if (keyChange != null) {
            notifyAfterCommit(call, bytes, keyChange);
        }
        switch (step) {
            // A deletion also removes a placeholder, which its function does not see.
            case UpdateFunction.Update.Keep<R> ignored when change.isDeletion() -> remove(key);
            case UpdateFunction.Update.Keep<R> ignored -> {}
            case UpdateFunction.Update.Put<R> put
            when put.value().isPaged() && !isEnding -> {
                countAccesses(PAGED_CHANGE_ACCESSES);
                long detachedBytes = detached.bytes();
                stageWrite(key, detached.detach(put.value(), pages(key).shape()), put.expiresAtMillis(), false);
                reserve(detached.bytes() - detachedBytes);
            }
            case UpdateFunction.Update.Put<R> put ->
                stageWrite(key, put.value(), put.expiresAtMillis(), put.keepsTags());
            case UpdateFunction.Update.Remove<R> remove
            when remove.isAlwaysChange() -> stage(key, new Cell.Tombstone(Version.ZERO), false);
            case UpdateFunction.Update.Remove<R> ignored -> remove(key);
        }
        return step.result();
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> callback) {
        callback.accept(lookUp(call, use(call, key), false));
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> callback) {
        List<Cell.@Nullable Live> cells = new ArrayList<>();
        keys.forEach(key -> cells.add(lookUp(call, use(call, key), false)));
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
    public <R> void readPages(CommandCall call, Supplier<R> reader, Consumer<R> callback) {
        callback.accept(withPages(reader));
    }

    @Override
    public void retain(CommandCall call, byte[] key, CollectionId id) {
        afterCommit(() -> environment.cluster().retain(call, key, id));
    }

    @Override
    public PageContext pages(CommandCall call, byte[] key) {
        return pages(new Key(call.cache().name(), key));
    }

    DetachedPages.Context pages(Key key) {
        return detached.pages(key);
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer callback) {
        callback.accept(keys.stream()
                .filter(key -> lookUp(call, use(call, key), false) != null)
                .count());
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] string, long timeToLiveMillis, Runnable callback) {
        TypedValue value = encodeString(call, key, string);
        Key used = use(call, key);
        // Without notifications, the write does not depend on the previous value.
        if (!call.cache().events().isEmpty()) {
            notifyAfterCommit(
                    call, key, KeyChange.written(liveCell(used), value, KeyChange.Ttl.of(timeToLiveMillis), List.of()));
        }
        stageWrite(used, value, expiresAtMillis(call, timeToLiveMillis, wallMillis), false);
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
        if (!run.isOnWorker()) {
            callback.accept(work.run(this));
            return;
        }
        CommitMessages pending = messages();
        int savedMessages = pending.list().size();
        int savedTasks = afterCommit.size();
        CommandRecorder savedCommands = commands;
        callback.accept(withPages(() -> {
            afterCommit.subList(savedTasks, afterCommit.size()).clear();
            pending.truncate(savedMessages);
            commands = savedCommands;
            return run.undoIfPagesAreMissing(() -> work.run(this));
        }));
    }

    @Override
    public void clear(CommandCall call, List<CacheSettings> caches, Runnable callback) {
        StagedListings all = listings(caches);
        for (CacheSettings cache : caches) {
            Cell.Live groups = liveCell(WriteBehindGuard.keyOf(cache.name()));
            CommandException.throwIfFailed(WriteBehindGuard.rejection(cache.name(), groups));
        }
        for (CacheSettings cache : caches) {
            for (Key key : all.keysToClear(call.child(cache, call::reply))) {
                stage(key, new Cell.Tombstone(Version.ZERO), false);
            }
        }
        callback.run();
    }

    @Override
    public void count(CommandCall call, SlotSet slots, Consumer<PartialCount> callback) {
        listings(List.of(call.cache())).count(call, slots, callback);
    }

    @Override
    public void list(
            CommandCall call,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyPage> callback) {
        listings(List.of(call.cache())).list(call, slots, after, limit, pattern, callback);
    }

    @Override
    public void awaitListings() {
        if (listings != null) {
            listings.awaitAll();
        }
    }

    private StagedListings listings(List<CacheSettings> caches) {
        List<Key> guards =
                caches.stream().map(cache -> ListingLocks.guardOf(cache.name())).toList();
        environment.listingLocks().require(guards);
        requireWorkerThread();
        // The commit fails if another transaction has written a guard since this read.
        guards.forEach(run::get);
        if (listings == null) {
            listings = new StagedListings(run, environment);
        }
        return listings;
    }

    @Override
    public long leadMillis() {
        return environment.cluster().leadMillis();
    }

    @Override
    public long wallMillis(CommandCall call) {
        return wallMillis;
    }

    @Override
    public long wallMicros(CommandCall call) {
        if (micros == 0) {
            micros = environment.uniqueMicros(wallMillis);
        }
        return micros;
    }
}
