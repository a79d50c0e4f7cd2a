package io.murmur.spring;

import io.murmur.client.MurmurException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keys of one cache that could not be evicted, since the cluster was away. This process takes them for missing, and evicts them once the cluster is back: otherwise it would answer with values
 * that were replaced long ago. Safe from any thread.
 */
final class FailedEvictions implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FailedEvictions.class);

    private static final int PAUSE_MILLIS = 500;

    /** Past so many keys the whole cache is cleared. */
    private static final int MAX_KEYS = 10_000;

    /** What stands for all keys. No other key waits beside it. */
    private static final Object ALL = new Object();

    private final String cache;
    private final Consumer<Object> evict;
    private final Runnable clear;
    private final Consumer<MurmurException> refused;
    private final ScheduledExecutorService retries;

    /** Each failure has a token of its own: a key that fails anew during its retry is not forgotten. */
    private final Map<Object, Object> waiting = new ConcurrentHashMap<>();

    private boolean isScheduled;

    /** @param refused is told of a failure that no retry would mend; the eviction is given up */
    FailedEvictions(
            String cache,
            Consumer<Object> evict,
            Runnable clear,
            Consumer<MurmurException> refused,
            ScheduledExecutorService retries) {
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
            waiting.put(key, new Object());
            schedule();
        }
    }

    synchronized void addAll() {
        if (waiting.put(ALL, new Object()) == null) {
            LOG.warn("the cache '{}' is cleared when the cluster answers again", cache);
            waiting.keySet().removeIf(key -> !ALL.equals(key));
        }
        schedule();
    }

    private synchronized void schedule() {
        if (!isScheduled && !waiting.isEmpty()) {
            try {
                retries.schedule(this::retry, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                isScheduled = true;
            } catch (RejectedExecutionException e) {
                LOG.debug("the application stops", e);
            }
        }
    }

    private void retry() {
        evictWaiting();
        synchronized (this) {
            isScheduled = false;
            schedule();
        }
    }

    private void evictWaiting() {
        waiting.forEach((key, token) -> {
            if (isSettled(key)) {
                waiting.remove(key, token);
            }
        });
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
            if (e.isTransient()) {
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
