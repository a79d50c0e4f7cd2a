package io.murmur.jcache;

import io.murmur.jcache.KnownEntries.Difference;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.configuration.CacheEntryListenerConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.event.CacheEntryEvent;
import javax.cache.event.CacheEntryEventFilter;
import javax.cache.event.CacheEntryExpiredListener;
import javax.cache.event.CacheEntryListener;
import javax.cache.event.CacheEntryListenerException;
import javax.cache.event.CacheEntryRemovedListener;
import javax.cache.event.CacheEntryUpdatedListener;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches events to a cache's entry listeners. Local operations report their own changes. A
 * {@link RemoteChangeConsumer} reports all others, and runs only while a listener is registered.
 */
final class EntryListeners<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(EntryListeners.class);

    private final Cache<K, V> cache;
    private final StoredEntries<K, V> entries;
    private final Executor background;
    private final List<Listener<K, V>> all = new CopyOnWriteArrayList<>();

    /** The queue of asynchronous notifications, which run one at a time. */
    private final List<Runnable> waiting = new ArrayList<>();

    /** The change-feed subscription; null while there is no listener. */
    private @Nullable Subscription subscription;

    private record Subscription(RemoteChangeConsumer consumer, KnownEntries known) {}

    private record Listener<K, V>(
            CacheEntryListenerConfiguration<K, V> configuration,
            CacheEntryListener<? super K, ? super V> listener,
            @Nullable CacheEntryEventFilter<? super K, ? super V> filter) {}

    EntryListeners(Cache<K, V> cache, StoredEntries<K, V> entries, Executor background) {
        this.cache = cache;
        this.entries = entries;
        this.background = background;
    }

    /**
     * Adds a listener. Adding the first one reads the whole cache, and throws a {@link CacheException} if the cluster
     * does not respond.
     */
    synchronized void add(CacheEntryListenerConfiguration<K, V> configuration) {
        Listener<K, V> added = new Listener<>(
                configuration,
                configuration.getCacheEntryListenerFactory().create(),
                configuration.getCacheEntryEventFilterFactory() == null
                        ? null
                        : configuration.getCacheEntryEventFilterFactory().create());
        if (subscription == null) {
            subscribe(configuration.isOldValueRequired());
        } else if (configuration.isOldValueRequired()) {
            subscription.known().keepValues(true);
        }
        all.add(added);
    }

    private void subscribe(boolean keepsValues) {
        KnownEntries known = new KnownEntries();
        known.keepValues(keepsValues);
        RemoteChangeConsumer consumer = entries.startRecording(known);
        subscription = new Subscription(consumer, known);
        try {
            consumer.start(this::dispatchRemote);
        } catch (RuntimeException e) {
            unsubscribe();
            throw new CacheException("the listener was not registered: " + e.getMessage(), e);
        }
    }

    synchronized void remove(CacheEntryListenerConfiguration<K, V> configuration) {
        all.removeIf(registration -> registration.configuration().equals(configuration));
        if (all.isEmpty()) {
            unsubscribe();
        }
    }

    /** Stops consuming the change feed. */
    synchronized void unsubscribe() {
        if (subscription != null) {
            entries.stopRecording();
            subscription.consumer().close();
            subscription = null;
        }
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    /**
     * Notifies the listeners of a local change.
     *
     * @param value the new value; null for a removal
     */
    void dispatch(EventType type, K key, @Nullable V value, @Nullable V previous) {
        for (Listener<K, V> registration : all) {
            Event<K, V> event = event(registration, type, key, value, previous);
            if (registration.configuration().isSynchronous()) {
                dispatch(registration, event);
            } else {
                enqueue(() -> dispatch(registration, event));
            }
        }
    }

    /**
     * Notifies the listeners of an unreported change that a local operation discovered. Does nothing if
     * {@code difference} is null.
     */
    void dispatch(K key, @Nullable Difference difference) {
        if (difference != null) {
            dispatch(difference.type(), key, entries.value(difference.value()), previousValue(difference));
        }
    }

    /**
     * Notifies the listeners of a remote change or an expiry, and waits for them. This applies backpressure: slow
     * listeners get coalesced events, and the queue stays short.
     */
    private void dispatchRemote(Key stored, Difference difference) {
        try {
            K key = entries.key(stored);
            V value = entries.value(difference.value());
            V previous = previousValue(difference);
            for (Listener<K, V> registration : all) {
                Event<K, V> event = event(registration, difference.type(), key, value, previous);
                enqueue(() -> dispatch(registration, event));
            }
        } catch (RuntimeException e) {
            LOG.warn("cannot deliver an event to the listeners of cache '{}': {}", cache.getName(), e.toString());
        }
        CompletableFuture<Boolean> delivered = new CompletableFuture<>();
        enqueue(() -> delivered.complete(true));
        delivered.join();
    }

    /**
     * Decodes the old value. Returns null if that fails, for example after a class change, so that the event is still
     * delivered.
     */
    private @Nullable V previousValue(Difference difference) {
        try {
            return entries.value(difference.previous());
        } catch (RuntimeException e) {
            LOG.debug("cannot decode the old value of an event", e);
            return null;
        }
    }

    private Event<K, V> event(Listener<K, V> to, EventType type, K key, @Nullable V value, @Nullable V previous) {
        V oldValue = to.configuration().isOldValueRequired() ? previous : null;
        return new Event<>(cache, type, key, value == null ? oldValue : value, oldValue);
    }

    private static <K, V> void dispatch(Listener<K, V> registration, Event<K, V> event) {
        try {
            if (registration.filter() == null || registration.filter().evaluate(event)) {
                invokeListener(registration.listener(), event);
            }
        } catch (CacheEntryListenerException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new CacheEntryListenerException("a listener has failed", e);
        }
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static void invokeListener(CacheEntryListener<?, ?> listener, Event<?, ?> event) {
        List events = List.of(event);
        EventType type = event.getEventType();
        if (type == EventType.CREATED && listener instanceof CacheEntryCreatedListener created) {
            created.onCreated(events);
        } else if (type == EventType.UPDATED && listener instanceof CacheEntryUpdatedListener updated) {
            updated.onUpdated(events);
        } else if (type == EventType.REMOVED && listener instanceof CacheEntryRemovedListener removed) {
            removed.onRemoved(events);
        } else if (type == EventType.EXPIRED && listener instanceof CacheEntryExpiredListener expired) {
            expired.onExpired(events);
        }
    }

    private void enqueue(Runnable notification) {
        synchronized (waiting) {
            if (waiting.isEmpty()) {
                background.execute(this::drainQueue);
            }
            waiting.add(notification);
        }
    }

    /** Runs the queued notifications. Each stays in the queue while it runs, so that no second thread starts. */
    private void drainQueue() {
        boolean isMore = true;
        while (isMore) {
            Runnable next;
            synchronized (waiting) {
                next = waiting.get(0);
            }
            try {
                next.run();
            } catch (RuntimeException | Error e) {
                // A failing listener must not block later events.
                LOG.warn("a listener has failed", e);
            } finally {
                synchronized (waiting) {
                    waiting.remove(0);
                    isMore = !waiting.isEmpty();
                }
            }
        }
    }

    /** Returns the listeners and filters, to be closed with the cache. */
    List<@Nullable Object> resources() {
        List<@Nullable Object> resources = new ArrayList<>();
        for (Listener<K, V> registration : all) {
            resources.add(registration.listener());
            resources.add(registration.filter());
        }
        return resources;
    }

    private static final class Event<K, V> extends CacheEntryEvent<K, V> {
        private static final long serialVersionUID = 1L;

        private final transient K key;
        private final transient @Nullable V value;
        private final transient @Nullable V previous;

        Event(Cache<K, V> cache, EventType type, K key, @Nullable V value, @Nullable V previous) {
            super(cache, type);
            this.key = key;
            this.value = value;
            this.previous = previous;
        }

        @Override
        public K getKey() {
            return key;
        }

        @Override
        @SuppressWarnings("NullAway")
        public V getValue() {
            return value;
        }

        @Override
        @SuppressWarnings("NullAway")
        public V getOldValue() {
            return previous;
        }

        @Override
        public boolean isOldValueAvailable() {
            return previous != null;
        }

        @Override
        public <T> T unwrap(Class<T> type) {
            return Unwrapping.unwrap(this, type);
        }
    }
}
