package io.murmur.client;

import io.murmur.client.NearSource.Found;
import io.murmur.model.Clock;
import io.murmur.model.Marker;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cache that loads what it does not hold. Its calls wait for their answer. Safe from any thread but the client's own.
 *
 * <p><b>One load for each miss in the whole cluster.</b> Who finds nothing puts a lease in the value's place, by an atomic operation, and loads. Others who find the lease wait. The
 * value replaces the lease, and nothing else: when somebody has written, deleted or cleared meanwhile, what was loaded is answered and not kept, so a loader that comes late cannot bury
 * what is newer. A lease is renewed while its loader runs, and expires soon after the loader's process has died; then another loads. (Nishtala and others, "Scaling Memcache at
 * Facebook", 2013, section 3.2.1.)
 *
 * <p>While the cluster does not answer, values are loaded, once at a time in each process, and not kept. It is not asked for a second then, so that callers do not wait for it each time.
 */
public final class LoadingCache<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(LoadingCache.class);

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Cache<byte[], byte[]> entries;

    /** The same, for many keys at once. */
    private final Cache<K, byte[]> entriesByKey;

    private final BlockingCache<byte[], byte[]> stored;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final @Nullable CacheLoader<? super K, V> loader;
    private final LoadingOptions options;
    private final @Nullable CacheWriter<? super K, ? super V> writer;
    private final SharedState<K, V> shared;

    LoadingCache(
            Cache<byte[], byte[]> entries,
            Cache<K, byte[]> entriesByKey,
            Codec<K> keys,
            Codec<V> values,
            @Nullable CacheLoader<? super K, V> loader,
            LoadingOptions options) {
        this(entries, entriesByKey, keys, values, loader, options, null, new SharedState<>());
    }

    private LoadingCache(
            Cache<byte[], byte[]> entries,
            Cache<K, byte[]> entriesByKey,
            Codec<K> keys,
            Codec<V> values,
            @Nullable CacheLoader<? super K, V> loader,
            LoadingOptions options,
            @Nullable CacheWriter<? super K, ? super V> writer,
            SharedState<K, V> shared) {
        this.entries = entries;
        this.entriesByKey = entriesByKey;
        this.stored = entries.blocking();
        this.keys = keys;
        this.values = values;
        this.loader = loader;
        this.options = options;
        this.writer = writer;
        this.shared = shared;
    }

    /** Returns the same cache, which has each value written there before it keeps it, and each key deleted there before it forgets it. */
    public LoadingCache<K, V> writeThrough(CacheWriter<? super K, ? super V> to) {
        return new LoadingCache<>(entries, entriesByKey, keys, values, loader, options, to, shared);
    }

    /** Returns the same cache, with what was read lately held in this process as well: see {@link Cache#near}. Make one and share it. */
    public NearCache<K, V> near(long maxBytes, Duration maxStaleness) {
        return new NearCache<>(new LoadingSource(), maxBytes, maxStaleness);
    }

    private final class LoadingSource implements NearSource<K, V> {
        @Override
        public Found<V> find(K key) {
            return LoadingCache.this.find(key, loader);
        }

        @Override
        public Found<V> find(K key, CacheLoader<? super K, V> by) {
            return LoadingCache.this.find(key, by);
        }

        @Override
        public Map<K, Found<V>> renew(Map<K, Found<V>> before) {
            return LoadingCache.this.renew(before);
        }

        @Override
        public int store(K key, V value) {
            return LoadingCache.this.store(key, value);
        }

        @Override
        public void delete(K key) {
            LoadingCache.this.delete(key);
        }

        @Override
        public void clear() {
            LoadingCache.this.clear();
        }
    }

    /** Returns the value, loaded if need be; empty where there is none. Throws what the {@linkplain CacheLoader#load loader} throws. */
    public Optional<V> get(K key) {
        return find(key, loader).value();
    }

    /** As {@link #get(Object)}, with a loader of this call's own. */
    public Optional<V> get(K key, CacheLoader<? super K, V> by) {
        return find(key, by).value();
    }

    /** Returns the value if the cache holds one that is not stale, without loading it. Fails when the cluster does not answer, or did not a moment ago. */
    public Optional<V> getIfPresent(K key) {
        return find(key, null).value();
    }

    public LoadingStatistics statistics() {
        return shared.statistics();
    }

    /** @param by null when nothing is to be loaded */
    private Found<V> find(K key, @Nullable CacheLoader<? super K, V> by) {
        return find(key, by, false);
    }

    /** @param hasWaited whether this caller has waited for a load already: each later load began after its call, and is new enough */
    private Found<V> find(K key, @Nullable CacheLoader<? super K, V> by, boolean hasWaited) {
        byte[] name = keys.encode(key);
        Read<byte[]> read;
        try {
            shared.outage.throwIfOn(clock().monotonicNanos());
            read = stored.read(name);
            shared.outage.over();
        } catch (MurmurException e) {
            throwUnlessAway(e, name);
            if (by == null) {
                throw e;
            }
            return once(key, by, hasWaited, () -> new Outcome<>(loaded(key, by).found(), false));
        }
        byte[] entry = by == null && isStale(read) ? null : read.value().orElse(null);
        Found<V> found = entry == null ? null : found(name, entry);
        (found == null ? shared.misses : shared.hits).increment();
        if (by == null) {
            return found == null ? Found.nothing() : found;
        }
        if (entry == null || found == null) {
            return once(key, by, hasWaited, () -> load(key, name, by));
        }
        if (isDue(read)) {
            refresh(key, name, entry, by);
        }
        return found;
    }

    /** Loads nothing that is missing, since nobody waits for it. */
    private Map<K, Found<V>> renew(Map<K, Found<V>> before) {
        Map<K, Read<byte[]>> reads = entriesByKey
                .readAll(before.keySet(), CallOptions.DEFAULT)
                .join()
                .done();
        Map<K, Found<V>> now = new HashMap<>();
        before.forEach((key, former) -> {
            Read<byte[]> read = reads.get(key);
            if (read == null || (loader == null && isStale(read))) {
                return;
            }
            Found<V> found = former.renewed(read, entry -> found(keys.encode(key), entry));
            if (found != null) {
                now.put(key, found);
                if (loader != null && isDue(read)) {
                    refresh(key, keys.encode(key), read.value().orElseThrow(), loader);
                }
            }
        });
        return now;
    }

    /** A wrong call is wrong as well when the cluster answers. */
    private void throwUnlessAway(MurmurException e, byte[] name) {
        shared.outage.note(e, name, clock().monotonicNanos());
        if (!e.isTransient() || !options.loadsWhenAway()) {
            throw e;
        }
        LOG.debug("the cluster is away, and a value is loaded without it", e);
    }

    /** Returns what an entry says; null when it is a lease, or one that cannot be read any more and has been deleted. */
    private @Nullable Found<V> found(byte[] name, byte[] entry) {
        if (Marker.is(entry)) {
            return Marker.isLease(entry) ? null : Found.nothing();
        }
        try {
            return new Found<>(Optional.of(values.decode(entry)), entry.length);
        } catch (RuntimeException e) {
            LOG.warn("a value cannot be read any more, and is loaded anew: {}", e.toString());
            stored.remove(name, entry);
            return null;
        }
    }

    /** One caller of this process does it, and the others wait for what comes of it: as long as a loader may take, and not when the key may have been written meanwhile. */
    private Found<V> once(K key, CacheLoader<? super K, V> by, boolean hasWaited, Supplier<Outcome<V>> load) {
        Load<V> own = new Load<>(Thread.currentThread(), new CompletableFuture<>());
        Load<V> first = shared.loads.putIfAbsent(key, own);
        if (first != null) {
            if (first.thread().equals(own.thread())) {
                throw new IllegalStateException(
                        "the loader of '" + key + "' asks the cache for its own key, and would wait for itself");
            }
            Outcome<V> outcome = joined(first.outcome());
            if (outcome != null && (outcome.isCurrent() || hasWaited)) {
                return outcome.found();
            }
            shared.loads.remove(key, first);
            return find(key, by, true);
        }
        try {
            Outcome<V> outcome = load.get();
            own.outcome().complete(outcome);
            return outcome.found();
        } catch (Throwable e) {
            own.outcome().completeExceptionally(e);
            throw e;
        } finally {
            shared.loads.remove(key, own);
        }
    }

    /** Returns what another caller has loaded; null when that takes too long, or was interrupted. */
    private @Nullable Outcome<V> joined(CompletableFuture<Outcome<V>> load) {
        try {
            return load.get(options.loadTimeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CompletionException(e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof CompletionException wrapped
                    && wrapped.getCause() instanceof InterruptedException) {
                return null;
            }
            if (e.getCause() instanceof RuntimeException unchecked) {
                throw unchecked;
            }
            throw new CompletionException(e.getCause());
        }
    }

    private Outcome<V> load(K key, byte[] name, CacheLoader<? super K, V> by) {
        LoadLease lease = new LoadLease(entries, name, options);
        try {
            Found<V> byOther = awaitOrTake(lease);
            if (byOther != null) {
                return new Outcome<>(byOther, true);
            }
        } catch (MurmurException e) {
            throwUnlessAway(e, name);
            return new Outcome<>(loaded(key, by).found(), false);
        }
        lease.taken();
        Loaded<V> loaded;
        try {
            loaded = loaded(key, by);
        } catch (RuntimeException | Error e) {
            lease.giveUp();
            throw e;
        }
        lease.end();
        try {
            return new Outcome<>(loaded.found(), replace(name, lease.mark(), loaded));
        } catch (MurmurException e) {
            LOG.warn("a value was loaded, and could not be kept: {}", e.getMessage());
            lease.giveUp();
            return new Outcome<>(loaded.found(), false);
        }
    }

    /** Returns the value when another has loaded it; null when the lease is taken. */
    private @Nullable Found<V> awaitOrTake(LoadLease lease) {
        long pauseNanos = FIRST_PAUSE_NANOS;
        while (true) {
            Change<byte[]> taken = stored.putIfAbsent(lease.name(), lease.mark(), lease.options());
            if (taken.applied()) {
                return null;
            }
            byte[] entry = taken.found().orElse(null);
            while (entry != null && Marker.isLease(entry)) {
                pause(pauseNanos);
                pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
                entry = stored.get(lease.name()).orElse(null);
            }
            Found<V> found = entry == null ? null : found(lease.name(), entry);
            if (found != null) {
                return found;
            }
        }
    }

    private static void pause(long nanos) {
        LockSupport.parkNanos(nanos);
        if (Thread.currentThread().isInterrupted()) {
            throw new CompletionException(new InterruptedException("while another process loads the value"));
        }
    }

    /** @param entry as it is stored; null where there is no value */
    private record Loaded<V>(Optional<V> value, byte @Nullable [] entry) {
        Found<V> found() {
            return new Found<>(value, entry == null ? 0 : entry.length);
        }
    }

    private Loaded<V> loaded(K key, CacheLoader<? super K, V> by) {
        Optional<V> value;
        try {
            value = by.load(key);
        } catch (RuntimeException e) {
            shared.failed.increment();
            throw e;
        } catch (Exception e) {
            shared.failed.increment();
            throw new CompletionException(e);
        }
        if (value == null) {
            throw new NullPointerException(
                    "the loader has returned null; where there is no value, return Optional.empty()");
        }
        shared.loaded.increment();
        return new Loaded<>(value, value.map(values::encode).orElse(null));
    }

    private boolean isDue(Read<byte[]> read) {
        if (read.value().filter(Marker::is).isPresent()) {
            return false;
        }
        Duration refresh = options.refreshAfterWrite();
        return isStale(read)
                || (refresh != null
                        && read.version()
                                .filter(version ->
                                        version.writtenAt().toEpochMilli() + refresh.toMillis() <= clock().wallMillis())
                                .isPresent());
    }

    /** Whether its time to live is over, and it is there only to be answered while it is loaded anew. */
    private boolean isStale(Read<byte[]> read) {
        long staleMillis = options.staleWhileRevalidate().toMillis();
        return staleMillis > 0
                && read.expiresAt()
                        .filter(end -> end.toEpochMilli() - clock().wallMillis() <= staleMillis)
                        .isPresent();
    }

    private Clock clock() {
        return entries.clock();
    }

    /** Has one caller in the whole cluster load the value anew, while all are answered with the former one. */
    private void refresh(K key, byte[] name, byte[] former, CacheLoader<? super K, V> by) {
        if (!shared.refreshed.add(key)) {
            return;
        }
        try {
            options.background().execute(() -> {
                try {
                    refreshNow(key, name, former, by);
                } catch (RuntimeException e) {
                    LOG.warn("a value was not loaded anew, and is answered until it expires: {}", e.toString());
                } finally {
                    shared.refreshed.remove(key);
                }
            });
        } catch (RejectedExecutionException e) {
            shared.refreshed.remove(key);
            LOG.debug("the background executor has rejected a refresh; the next reader tries again", e);
        }
    }

    private void refreshNow(K key, byte[] name, byte[] former, CacheLoader<? super K, V> by) {
        LoadLease lease = LoadLease.beside(entries, name, options);
        if (!stored.putIfAbsent(lease.name(), lease.mark(), lease.options()).applied()) {
            return;
        }
        lease.taken();
        try {
            // Another may have loaded it just before.
            if (isStillDue(name, former)) {
                Loaded<V> loaded = loaded(key, by);
                // The same bytes may have been written again meanwhile, which comparing them would not show.
                if (isStillDue(name, former)) {
                    replace(name, former, loaded);
                }
            }
        } catch (RuntimeException | Error e) {
            // The lease is left to expire, so that not each reader tries at once.
            lease.end();
            throw e;
        }
        lease.giveUp();
    }

    private boolean isStillDue(byte[] name, byte[] former) {
        Read<byte[]> now = stored.read(name, CallOptions.at(ConsistencyLevel.SERIAL));
        return now.value().filter(entry -> Arrays.equals(entry, former)).isPresent() && isDue(now);
    }

    /** Puts what was loaded in the place of what was there. Returns whether that was still there. */
    private boolean replace(byte[] name, byte[] former, Loaded<V> loaded) {
        boolean isKept;
        if (loaded.entry() != null) {
            isKept = stored.compareAndSet(name, former, loaded.entry(), options.ofValues())
                    .applied();
        } else if (options.absences().isZero()) {
            isKept = stored.remove(name, former).applied();
        } else {
            isKept = stored.compareAndSet(
                            name, former, Marker.absence(), CallOptions.DEFAULT.withTimeToLive(options.absences()))
                    .applied();
        }
        if (!isKept) {
            LOG.debug("a value was written or deleted while it was loaded, and what was loaded is not kept");
        }
        return isKept;
    }

    /** Has the value written by the {@linkplain #writeThrough writer}, if there is one, and keeps it then. A {@link MurmurException} says that it may not be kept: the writer has it all the same. */
    public void put(K key, V value) {
        store(key, value);
    }

    private interface Writing {
        void run() throws Exception;
    }

    /** Returns how many bytes the value has in the cluster. */
    private int store(K key, V value) {
        byte[] name = keys.encode(key);
        byte[] entry = values.encode(value);
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(name, () -> to.write(key, value));
        }
        try {
            ask(name, () -> stored.put(name, entry, options.ofValues()));
        } catch (MurmurException e) {
            if (to != null) {
                forget(name, e);
            }
            throw e;
        } finally {
            // Who comes from now on is not to get what was loaded before.
            shared.loads.remove(key);
        }
        shared.puts.increment();
        return entry.length;
    }

    /** Deletes the key through the {@linkplain #writeThrough writer}, if there is one, and then from the cache. */
    public void delete(K key) {
        byte[] name = keys.encode(key);
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(name, () -> to.delete(key));
        }
        try {
            ask(name, () -> stored.delete(name));
        } finally {
            shared.loads.remove(key);
        }
        shared.deletions.increment();
    }

    /** Clears the cache as {@link Cache#clear} does, without calling the writer. */
    public void clear() {
        ask(new byte[0], stored::clear);
        shared.loads.clear();
    }

    /** Fails at once while the cluster does not answer. */
    private void ask(byte[] name, Runnable call) {
        shared.outage.throwIfOn(clock().monotonicNanos());
        try {
            call.run();
            shared.outage.over();
        } catch (MurmurException e) {
            shared.outage.note(e, name, clock().monotonicNanos());
            throw e;
        }
    }

    /** When the writer fails, nobody knows what it has written: the next reader is to load that. */
    private void write(byte[] name, Writing writing) {
        try {
            writing.run();
        } catch (Exception e) {
            forget(name, e);
            throw e instanceof RuntimeException unchecked ? unchecked : new CompletionException(e);
        }
    }

    private void forget(byte[] name, Exception because) {
        try {
            stored.delete(name);
        } catch (MurmurException notForgotten) {
            because.addSuppressed(notForgotten);
        }
    }

    /**
     * What has come of a load.
     *
     * @param isCurrent whether callers who came meanwhile may take it: the cluster has confirmed that the key was not written while it was loaded
     */
    private record Outcome<V>(Found<V> found, boolean isCurrent) {}

    /** A load that is under way, and the thread that runs it. */
    private record Load<V>(Thread thread, CompletableFuture<Outcome<V>> outcome) {}

    /** State that a cache shares with its {@linkplain #writeThrough write-through views}. Thread-safe. */
    private static final class SharedState<K, V> {

        /** Loads that callers of this process wait for. */
        final ConcurrentMap<K, Load<V>> loads = new ConcurrentHashMap<>();

        /** Keys whose values are loaded anew in the background. */
        final Set<K> refreshed = ConcurrentHashMap.newKeySet();

        final OutageMemory outage = new OutageMemory();
        final LongAdder hits = new LongAdder();
        final LongAdder misses = new LongAdder();
        final LongAdder loaded = new LongAdder();
        final LongAdder failed = new LongAdder();
        final LongAdder puts = new LongAdder();
        final LongAdder deletions = new LongAdder();

        LoadingStatistics statistics() {
            return new LoadingStatistics(
                    hits.sum(), misses.sum(), loaded.sum(), failed.sum(), puts.sum(), deletions.sum());
        }
    }
}
