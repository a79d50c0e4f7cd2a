package io.murmur.datatypes.page;

import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.AtomicLongMap;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.MemoryQuota;
import io.murmur.spi.CellObserver;
import io.murmur.spi.HeapShare;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/** Stores the pages of large collections in the cluster. Each node has one. Thread-safe. */
public final class PageStore {
    private final PageSettings settings;
    private final AtomicBackend cluster;
    private final KeyWaiters waiters;
    private final Clock clock;
    private final PageCache cache;
    private final MemoryQuota budget;
    private final MemoryQuota workingMemory;
    private final FetchQueue largeFetches;
    private final PageFlusher flusher = new PageFlusher(this);
    private final FallbackResolver fallbacks = new FallbackResolver(this);
    private final NodeId self;
    private final long processId;
    private final AtomicLong lastId = new AtomicLong();
    private final AtomicLongMap<PageCounter> counters = AtomicLongMap.create();
    private final Set<PageName> readingAhead = ConcurrentHashMap.newKeySet();

    /** Creates the store of the node {@code self}. */
    public PageStore(PageSettings settings, AtomicBackend cluster, KeyWaiters waiters, Clock clock, NodeId self) {
        this.waiters = waiters;
        this.settings = settings;
        this.cluster = cluster;
        this.clock = clock;
        this.self = self;
        this.cache = new PageCache(settings.cacheBytes());
        this.budget = MemoryQuota.of(settings.budgetBytes(), PinnedPages.BASE_BYTES, AtomicExecutor.BUDGET_EXHAUSTED);
        this.workingMemory = MemoryQuota.forCommands(
                HeapShare.WORKING_MEMORY.of(settings.heapBytes()), HeapShare.maxCommandBytes(settings.heapBytes()));
        this.largeFetches = new FetchQueue(settings.maxLargeFetches());
        this.processId = Hashing.sha256()
                .newHasher()
                .putLong(self.high())
                .putLong(self.low())
                .putLong(clock.wallMillis())
                .putLong(clock.monotonicNanos())
                .hash()
                .asLong();
    }

    /** Creates the executor of one command, whose callbacks run on {@code callerLoop}. */
    public AtomicExecutor newOperation(Executor callerLoop, WaitRecorder waits) {
        return new AtomicExecutor(this, callerLoop, waits);
    }

    /** Creates the executor of a background task, whose waiting times are not recorded. */
    public AtomicExecutor newOperation(Executor callerLoop) {
        return newOperation(callerLoop, WaitRecorder.NONE);
    }

    /** Returns the quota for what the node's running commands hold, apart from stored pages. */
    public MemoryQuota workingMemory() {
        return workingMemory;
    }

    /** Returns the observer through which the storage of each shard fills the page cache. */
    public CellObserver cacheFiller() {
        return cache;
    }

    /** Returns the number of events since this node started. */
    public long count(PageCounter counter) {
        return counters.get(counter);
    }

    /** Returns how many bytes of the budget for pages the running commands hold. */
    public long reservedBytes() {
        return budget.usedBytes();
    }

    void add(PageCounter counter, int events) {
        counters.addAndGet(counter, events);
    }

    /** Starts caching pages of one collection, unless that is already in progress. Ignores failures. */
    void readAhead(String cacheName, List<PageName> names, PageRequests requests) {
        List<PageName> claimed = names.stream()
                .filter(name -> cache.get(name) == null && readingAhead.add(name))
                .toList();
        var _ = requests.withWaits(WaitRecorder.NONE)
                .read(cacheName, claimed, cache::put, () -> false)
                .whenComplete((done, thrown) -> claimed.forEach(readingAhead::remove));
    }

    CollectionId newId(Key key) {
        return new CollectionId(key.slot(), processId, lastId.incrementAndGet());
    }

    /** Returns the replicas that must hold the pages of this node's changes at a level. */
    PageQuorum quorum(Consistency level) {
        return PageQuorum.of(cluster.ring(), self, level);
    }

    /** Returns the shape of new pages. */
    TreeShape shape() {
        return settings.shape();
    }

    /** Returns how many elements one command may hold in memory. */
    public long maxElementsRead() {
        return settings().maxElementsRead();
    }

    FallbackResolver fallbacks() {
        return fallbacks;
    }

    PageSettings settings() {
        return settings;
    }

    AtomicBackend cluster() {
        return cluster;
    }

    KeyWaiters waiters() {
        return waiters;
    }

    Clock clock() {
        return clock;
    }

    PageCache cache() {
        return cache;
    }

    MemoryQuota budget() {
        return budget;
    }

    FetchQueue largeFetches() {
        return largeFetches;
    }

    PageFlusher flusher() {
        return flusher;
    }
}
