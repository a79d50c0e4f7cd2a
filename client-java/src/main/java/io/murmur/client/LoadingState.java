package io.murmur.client;

import io.murmur.client.NearSource.Found;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;

/** State that a {@link LoadingCache} shares with what was made of it. Safe from any thread. */
final class LoadingState<K, V> {

    /**
     * What has come of a load.
     *
     * @param isCurrent whether callers who came meanwhile may take it: the cluster has confirmed that the key was not written while it was loaded
     */
    record Outcome<V>(Found<V> found, boolean isCurrent) {}

    /** A load that is under way, and the thread that runs it. */
    record Load<V>(Thread thread, CompletableFuture<Outcome<V>> outcome) {}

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
        return new LoadingStatistics(hits.sum(), misses.sum(), loaded.sum(), failed.sum(), puts.sum(), deletions.sum());
    }
}
