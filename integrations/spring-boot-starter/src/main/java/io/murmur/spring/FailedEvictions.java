package io.murmur.spring;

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
 * Keys of one cache that could not be evicted, since the cluster was away. This process takes them for missing, and evicts them once the cluster is back: otherwise it would answer with values
 * that were replaced long ago. Safe from any thread.
 */
final class FailedEvictions implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FailedEvictions.class);

    /** A round ends after so many failures: each may take a timeout, while other caches wait for the thread. */
    private static final int FAILURES_OF_A_ROUND = 2;

    /** Past so many keys the whole cache is cleared. */
    private static final int MAX_KEYS = 10_000;

    /** What stands for all keys. No other key waits beside it. */
    private static final Object ALL = new Object();

    private final String cache;
    private final Consumer<Object> evict;
    private final Runnable clear;
    private final Consumer<MurmurException> refused;
    private final Executor retries;

    /** How often each was tried again. Each failure has a count of its own: a key that fails anew during its retry is not forgotten. */
    private final Map<Object, AtomicInteger> waiting = new ConcurrentHashMap<>();

    private boolean isScheduled;

    /**
     * @param refused is told of a failure that no retry would mend; the eviction is given up
     * @param retries runs a task after a pause
     */
    FailedEvictions(
            String cache, Consumer<Object> evict, Runnable clear, Consumer<MurmurException> refused, Executor retries) {
        this.cache = cache;
        this.evict = evict;
        this.clear = clear;
        this.refused = refused;
        this.retries = retries;
    }

    boolean has(Object key) {
        return !waiting.isEmpty() && (waiting.containsKey(key) || waiting.containsKey(ALL));
    }

    synchronized void add(Object key) {
        if (waiting.size() >= MAX_KEYS || waiting.containsKey(ALL)) {
            addAll();
        } else {
            waiting.put(key, new AtomicInteger());
            schedule();
        }
    }

    synchronized void addAll() {
        if (waiting.put(ALL, new AtomicInteger()) == null) {
            LOG.warn("the cache '{}' is cleared when the cluster answers again", cache);
            waiting.keySet().removeIf(key -> !ALL.equals(key));
        }
        schedule();
    }

    private synchronized void schedule() {
        if (!isScheduled && !waiting.isEmpty()) {
            isScheduled = true;
            retries.execute(this::retry);
        }
    }

    private void retry() {
        evictWaiting();
        synchronized (this) {
            isScheduled = false;
            schedule();
        }
    }

    /** Begins with the keys that were tried least: some may have lost their owners, and others not. */
    private void evictWaiting() {
        List<Map.Entry<Object, AtomicInteger>> round = new ArrayList<>(waiting.entrySet());
        round.sort(Comparator.comparingInt(one -> one.getValue().get()));
        int failures = 0;
        for (Map.Entry<Object, AtomicInteger> one : round) {
            if (isSettled(one.getKey())) {
                waiting.remove(one.getKey(), one.getValue());
            } else {
                one.getValue().incrementAndGet();
                if (++failures == FAILURES_OF_A_ROUND) {
                    return;
                }
            }
        }
    }

    /** Evicts a key. Returns false when that has to be tried again. */
    private boolean isSettled(Object key) {
        try {
            if (ALL.equals(key)) {
                clear.run();
            } else {
                evict.accept(key);
            }
        } catch (MurmurException e) {
            // Nodes that are back may not know the user yet.
            if (e.isTransient() || e instanceof MurmurException.NotAuthenticated) {
                return false;
            }
            refused.accept(e);
        } catch (RuntimeException e) {
            LOG.error("a key of the cache '{}' cannot be evicted", cache, e);
        }
        return true;
    }

    /** Tries once more what is left. */
    @Override
    public void close() {
        evictWaiting();
        if (!waiting.isEmpty()) {
            LOG.warn(
                    "keys of the cache '{}' were not evicted, since the cluster is away: it keeps their former values",
                    cache);
        }
    }
}
