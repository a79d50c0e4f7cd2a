package io.murmur.spring;

import io.murmur.client.AuthenticationException;
import io.murmur.client.MurmurException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the keys of one cache whose eviction failed during an outage. This process treats them as misses and retries
 * the evictions, so that it serves no stale values when the cluster returns. Thread-safe.
 */
final class FailedEvictions implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FailedEvictions.class);

    /** A retry round stops after this many failures, because each may block the shared thread until it times out. */
    private static final int MAX_FAILURES_PER_ROUND = 2;

    /** Beyond this number of keys, the whole cache is cleared instead. */
    private static final int MAX_KEYS = 10_000;

    /** A sentinel for a pending clear, which replaces all individual keys. */
    private static final Object ALL = new Object();

    private final String cache;
    private final Consumer<Object> evict;
    private final Runnable clear;
    private final Consumer<MurmurException> onRejected;
    private final Executor retries;

    /**
     * The retry count per key. Each failed eviction gets a new counter object, so a concurrent successful retry does
     * not remove it.
     */
    private final Map<Object, AtomicInteger> pending = new ConcurrentHashMap<>();

    private boolean isScheduled;

    /**
     * Creates an empty retry queue for one cache.
     *
     * @param onRejected receives permanent failures, after which the eviction is abandoned
     * @param retries runs a task after a delay
     */
    FailedEvictions(
            String cache,
            Consumer<Object> evict,
            Runnable clear,
            Consumer<MurmurException> onRejected,
            Executor retries) {
        this.cache = cache;
        this.evict = evict;
        this.clear = clear;
        this.onRejected = onRejected;
        this.retries = retries;
    }

    boolean has(Object key) {
        return !pending.isEmpty() && (pending.containsKey(key) || pending.containsKey(ALL));
    }

    synchronized void add(Object key) {
        if (pending.size() >= MAX_KEYS || pending.containsKey(ALL)) {
            addAll();
        } else {
            pending.put(key, new AtomicInteger());
            schedule();
        }
    }

    synchronized void addAll() {
        if (pending.put(ALL, new AtomicInteger()) == null) {
            LOG.warn("the cache '{}' will be cleared when the cluster is reachable again", cache);
            pending.keySet().removeIf(key -> !ALL.equals(key));
        }
        schedule();
    }

    private synchronized void schedule() {
        if (!isScheduled && !pending.isEmpty()) {
            isScheduled = true;
            retries.execute(this::retry);
        }
    }

    private void retry() {
        evictPending();
        synchronized (this) {
            isScheduled = false;
            schedule();
        }
    }

    /** Retries the least-tried keys first, because only some keys' replicas may be down. */
    private void evictPending() {
        List<Map.Entry<Object, AtomicInteger>> round = new ArrayList<>(pending.entrySet());
        round.sort(Comparator.comparingInt(entry -> entry.getValue().get()));
        int failures = 0;
        for (Map.Entry<Object, AtomicInteger> entry : round) {
            if (tryEvict(entry.getKey())) {
                pending.remove(entry.getKey(), entry.getValue());
            } else {
                entry.getValue().incrementAndGet();
                if (++failures == MAX_FAILURES_PER_ROUND) {
                    return;
                }
            }
        }
    }

    /** Evicts a key. Returns false if the eviction must be retried. */
    private boolean tryEvict(Object key) {
        try {
            if (ALL.equals(key)) {
                clear.run();
            } else {
                evict.accept(key);
            }
        } catch (MurmurException e) {
            // Restarted nodes may not know the user yet.
            if (e.isTransient() || e instanceof AuthenticationException) {
                return false;
            }
            onRejected.accept(e);
        } catch (RuntimeException e) {
            LOG.error("a key of the cache '{}' cannot be evicted", cache, e);
        }
        return true;
    }

    /** Retries the pending evictions one last time. */
    @Override
    public void close() {
        evictPending();
        if (!pending.isEmpty()) {
            LOG.warn("cannot evict keys of cache '{}' because the cluster is unreachable; stale values remain", cache);
        }
    }
}
