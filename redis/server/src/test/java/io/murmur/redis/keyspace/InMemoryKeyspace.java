package io.murmur.redis.keyspace;

import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.session.CommandCall;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An in-memory keyspace for tests, with one cache, synchronous callbacks and a manual clock. */
public final class InMemoryKeyspace implements Keyspace {

    private static final NodeId WRITER = new NodeId(1, 1);

    private final ColdPages pageStore = new ColdPages();
    private final CommandTimes times = new CommandTimes();
    private int initialKeyCount;
    private int dryRuns;
    private final Set<String> transactionReads = new TreeSet<>();
    private int workerRuns;
    private int concurrentReads;
    private int maxConcurrentReads;
    private final Map<String, Cell.Live> cells = new TreeMap<>();
    private long wallMillis = 1_700_000_000_000L;
    private final Map<List<String>, Key> listedKeys = new HashMap<>();
    private long versionCounter;
    private @Nullable String listError;
    private final Queue<Failure> readFailures = new ConcurrentLinkedQueue<>();
    private Runnable beforeTransaction = () -> {};

    /** The size of each page of keys that was listed. */
    public final List<Integer> pages = new ArrayList<>();

    private final Map<String, Interruption> interruptions = new TreeMap<>();

    /** A simulated concurrent action that runs between two changes of a key. */
    private record Interruption(int changesLeft, Runnable action) {}

    /** Runs an action just before the n-th next change of a key, counting from 1. */
    public void beforeChange(String key, int nth, Runnable action) {
        interruptions.put(key, new Interruption(nth, action));
    }

    /** Runs an action just before each later transaction. */
    public void beforeTransaction(Runnable action) {
        beforeTransaction = action;
    }

    /** Makes all later list and clear operations fail with this error. */
    public void failListsWith(String error) {
        listError = error;
    }

    /** Makes the next calls of {@link #readAll} fail as they would in a cluster. */
    public void failReads(int count, Failure failure) {
        readFailures.addAll(Collections.nCopies(count, failure));
    }

    /** Splits even small collections into pages. */
    public void useTinyPages() {
        pageStore.setShape(TreeShape.TINY);
    }

    /** Returns the number of collection pages that all commands have fetched. */
    public long fetchedPages() {
        return pageStore.fetchedPages();
    }

    /** Returns how often a command had to wait for pages. */
    public long fetchRounds() {
        return pageStore.fetchRounds();
    }

    /** Returns the number of runs that were discarded because they used keys that were not locked. */
    public int dryRuns() {
        return dryRuns;
    }

    /** Returns the keys whose previous values any transaction has read. */
    public Set<String> transactionReads() {
        return transactionReads;
    }

    /** Returns the number of runs that have asked for a worker thread. */
    public int workerRuns() {
        return workerRuns;
    }

    /** Returns the highest number of listing requests that a script has had in flight. */
    public int maxConcurrentReads() {
        return maxConcurrentReads;
    }

    /** Advances the clock. */
    public void advanceClock(long millis) {
        wallMillis += millis;
    }

    @Override
    public long leadMillis() {
        return 0;
    }

    @Override
    public long wallMillis(CommandCall call) {
        return wallMillis;
    }

    public long wallMillis() {
        return wallMillis;
    }

    @Override
    public long wallMicros(CommandCall call) {
        return times.notBefore(wallMillis * 1000);
    }

    private Cell.@Nullable Live liveCell(byte[] key) {
        return Cell.visible(cells.get(name(key)), wallMillis);
    }

    /** Reuses keys, because computing the slots of long ones for every page is slow. */
    private Key listedKey(String cache, String name) {
        return listedKeys.computeIfAbsent(
                List.of(cache, name), ignored -> new Key(cache, name.getBytes(StandardCharsets.ISO_8859_1)));
    }

    private static String name(byte[] key) {
        return new String(key, StandardCharsets.ISO_8859_1);
    }

    private void store(byte[] key, TypedValue value, long expiresAtMillis) {
        cells.put(
                name(key),
                new Cell.Live(
                        new Version((wallMillis << 16) + ++versionCounter, WRITER),
                        expiresAtMillis,
                        pageStore.flush(value)));
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> callback) {
        callback.accept(liveCell(key));
    }

    @Override
    public <R> void read(CommandCall call, byte[] key, Function<Cell.@Nullable Live, R> reader, Consumer<R> callback) {
        get(call, key, cell -> callback.accept(pageStore.run(() -> reader.apply(cell))));
    }

    @Override
    public <R> void readAll(
            CommandCall call, List<byte[]> keys, Function<List<Cell.@Nullable Live>, R> reader, Consumer<R> callback) {
        Failure failure = readFailures.poll();
        if (failure != null) {
            ClusterKeyspace.fail(call, failure);
            return;
        }
        List<Cell.@Nullable Live> found = new ArrayList<>();
        keys.forEach(key -> found.add(liveCell(key)));
        callback.accept(pageStore.run(() -> reader.apply(found)));
    }

    @Override
    public <R> void readPages(CommandCall call, Supplier<R> reader, Consumer<R> callback) {
        callback.accept(pageStore.run(reader));
    }

    @Override
    public void retain(CommandCall call, byte[] key, CollectionId id) {}

    @Override
    public PageContext pages(CommandCall call, byte[] key) {
        return pageStore;
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer callback) {
        callback.accept(keys.stream().filter(key -> liveCell(key) != null).count());
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> callback) {
        List<Cell.@Nullable Live> found = new ArrayList<>();
        keys.forEach(key -> found.add(liveCell(key)));
        callback.accept(found);
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable callback) {
        store(key, TypedValue.string(value), timeToLiveMillis <= 0 ? Cell.NEVER : wallMillis + timeToLiveMillis);
        callback.run();
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable callback) {
        for (int i = 0; i < pairs.size(); i += 2) {
            store(
                    pairs.get(i),
                    TypedValue.string(pairs.get(i + 1)),
                    timeToLiveMillis <= 0 ? Cell.NEVER : wallMillis + timeToLiveMillis);
        }
        callback.run();
    }

    @Override
    public void clear(CommandCall call, List<CacheSettings> caches, Runnable callback) {
        if (listError != null) {
            call.fail(listError);
            return;
        }
        cells.clear();
        callback.run();
    }

    @Override
    public <R> void update(CommandCall call, byte[] key, UpdateFunction<R> change, Consumer<R> callback) {
        R result = changed(key, change);
        call.markChanged();
        callback.accept(result);
    }

    @Override
    public <R> void updateEach(
            CommandCall call, List<byte[]> keys, UpdateFunction<R> change, Consumer<List<R>> callback) {
        List<R> results = new ArrayList<>();
        keys.forEach(key -> results.add(changed(key, change)));
        callback.accept(results);
    }

    /** Returns the number of keys that the last transaction loaded for its first attempt. */
    public int initialKeyCount() {
        return initialKeyCount;
    }

    @Override
    public <R> void transact(CommandCall call, List<byte[]> keys, TransactionBody<R> work, Consumer<R> callback) {
        beforeTransaction.run();
        TreeSet<Key> all = new TreeSet<>();
        for (int index = 0; index < keys.size(); index++) {
            if (work.isLikelyToNeed(index)) {
                all.add(new Key(call.cache().name(), keys.get(index)));
            }
        }
        initialKeyCount = all.size();
        long seed = ++versionCounter;
        // The test's thread does little but run scripts, so each script gets a full share of it.
        Environment environment = new Environment(new ScriptPlacement(() -> new LoopShare(System.nanoTime())));
        callback.accept(pageStore.run(() -> commit(all, work, environment, seed, false)));
    }

    private <R> R commit(
            Set<Key> locked, TransactionBody<R> work, Environment environment, long seed, boolean isOnWorker) {
        TransactionRun run = new TransactionRun(
                key -> {
                    transactionReads.add(name(key.bytes()));
                    return Cell.valueOrTombstone(liveCell(key.bytes()), wallMillis);
                },
                key -> true,
                wallMillis,
                isOnWorker,
                MemoryQuota.unlimited().newAccount());
        StagedKeyspace staged = new StagedKeyspace(run, environment, seed, new Channels(message -> {}));
        R result;
        try {
            result = staged.run(work);
        } catch (ListingLocks.MissingGuards e) {
            environment.listingLocks = e.required();
            return commit(locked, work, environment, seed, isOnWorker);
        } catch (RuntimeException e) {
            if (RunResult.of(e) instanceof RunResult.NeedWorker) {
                workerRuns++;
                return commit(locked, work, environment, seed, true);
            }
            throw RunResult.of(e) instanceof RunResult.Fail fail ? fail.cause() : e;
        }
        if (locked.addAll(run.keys())) {
            dryRuns++;
            return commit(locked, work, environment, seed, isOnWorker);
        }
        staged.afterCommit().forEach(Runnable::run);
        for (Key key : run.writtenKeys()) {
            if (run.written(key) instanceof Cell.Live next) {
                store(key.bytes(), next.value(), next.expiresAtMillis());
            } else if (key.kind() != KeyKind.LISTING_GUARD) {
                cells.remove(name(key.bytes()));
            }
        }
        return Objects.requireNonNull(result);
    }

    private final class Environment implements StagedKeyspace.Environment {
        private final ScriptPlacement scripts;
        private ListingLocks listingLocks = ListingLocks.NONE;

        Environment(ScriptPlacement scripts) {
            this.scripts = scripts;
        }

        @Override
        public ScriptPlacement scripts() {
            return scripts;
        }

        @Override
        public boolean hasBlockedCommand(Key key) {
            return false;
        }

        @Override
        public long uniqueMicros(long runMillis) {
            return times.next(runMillis * 1000, 0, 1);
        }

        @Override
        public ListingLocks listingLocks() {
            return listingLocks;
        }

        @Override
        public Keyspace cluster() {
            return InMemoryKeyspace.this;
        }

        @Override
        public long startNanos() {
            return System.nanoTime();
        }

        @Override
        public PageContext pages(Key key) {
            return pageStore;
        }

        @Override
        public TypedValue copy(StoredRoot root, Key source, Key target) {
            return root.copy(pages(target).newId(), pages(source), name -> false);
        }

        @Override
        public void awaitPages(MissingPages missing) {
            throw missing;
        }

        @Override
        public <T> Supplier<T> startRead(CommandCall call, BiConsumer<CommandCall, Consumer<T>> request) {
            List<T> results = new ArrayList<>();
            request.accept(call, results::add);
            maxConcurrentReads = Math.max(maxConcurrentReads, ++concurrentReads);
            return () -> {
                concurrentReads--;
                return results.getFirst();
            };
        }

        @Override
        public CompletableFuture<?> prepare(CommandCall call, BiConsumer<CommandCall, Runnable> step) {
            throw new UnsupportedOperationException();
        }
    }

    @Override
    public void count(CommandCall call, SlotSet slots, Consumer<PartialCount> callback) {
        // Half of the slots must be listed, so that tests cover both results.
        SlotSet counted = slots.from(Slots.COUNT / 2);
        list(
                call,
                counted,
                null,
                Integer.MAX_VALUE,
                null,
                page -> callback.accept(new PartialCount(page.keys().size(), slots.minus(counted))));
    }

    @Override
    public void list(
            CommandCall call,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyPage> callback) {
        if (listError != null) {
            call.fail(listError);
            return;
        }
        List<Key> page = cells.keySet().stream()
                .map(name -> listedKey(call.session().cache().name(), name))
                .filter(key -> slots.contains(key.slot()))
                .filter(key -> after == null || key.compareTo(after) > 0)
                .filter(key -> pattern == null || new Glob(pattern).matches(key.bytes()))
                .sorted()
                .limit(limit)
                .toList();
        pages.add(page.size());
        List<Key> live =
                page.stream().filter(key -> liveCell(key.bytes()) != null).toList();
        Key last = page.size() == limit ? page.getLast() : null;
        callback.accept(new KeyPage(live, last == null ? SlotSet.NONE : slots.from(last.slot()), last));
    }

    private <R> R changed(byte[] key, UpdateFunction<R> change) {
        interruptions.computeIfPresent(
                name(key), (ignored, next) -> new Interruption(next.changesLeft() - 1, next.action()));
        Interruption due = interruptions.get(name(key));
        if (due != null && due.changesLeft() == 0) {
            interruptions.remove(name(key));
            due.action().run();
        }
        UpdateFunction.Update<R> step = pageStore.run(() -> change.apply(liveCell(key), wallMillis));
        switch (step) {
            case UpdateFunction.Update.Keep<R> ignored -> {}
            case UpdateFunction.Update.Put<R> put -> store(key, put.value(), put.expiresAtMillis());
            case UpdateFunction.Update.Remove<R> ignored -> cells.remove(name(key));
        }
        return step.result();
    }
}
