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

/** Listeners of a cache. The calls of this process tell them what they do. A {@link ChangeFollower} tells them the rest, and runs only while there is a listener. */
final class Listeners<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

    private final Cache<K, V> cache;
    private final StoredEntries<K, V> entries;
    private final Executor background;
    private final List<Listener<K, V>> all = new CopyOnWriteArrayList<>();

    /** One event after the other. */
    private final List<Runnable> waiting = new ArrayList<>();

    /** Null while there is no listener. */
    private @Nullable Following following;

    private record Following(ChangeFollower follower, KnownEntries known) {}

    private record Listener<K, V>(
            CacheEntryListenerConfiguration<K, V> configuration,
            CacheEntryListener<? super K, ? super V> listener,
            @Nullable CacheEntryEventFilter<? super K, ? super V> filter) {}

    Listeners(Cache<K, V> cache, StoredEntries<K, V> entries, Executor background) {
        this.cache = cache;
        this.entries = entries;
        this.background = background;
    }

    /** Adds a listener. For the first one it reads the whole cache, and throws a {@link CacheException} when the cluster does not answer. */
    synchronized void add(CacheEntryListenerConfiguration<K, V> configuration) {
        Listener<K, V> added = new Listener<>(
                configuration,
                configuration.getCacheEntryListenerFactory().create(),
                configuration.getCacheEntryEventFilterFactory() == null
                        ? null
                        : configuration.getCacheEntryEventFilterFactory().create());
        if (following == null) {
            follow(configuration.isOldValueRequired());
        } else if (configuration.isOldValueRequired()) {
            following.known().keepValues(true);
        }
        all.add(added);
    }

    private void follow(boolean keepsValues) {
        KnownEntries known = new KnownEntries();
        known.keepValues(keepsValues);
        ChangeFollower follower = entries.follow(known);
        following = new Following(follower, known);
        try {
            follower.start(this::tellDifference);
        } catch (RuntimeException e) {
            unfollow();
            throw new CacheException("the listener was not registered: " + e.getMessage(), e);
        }
    }

    synchronized void remove(CacheEntryListenerConfiguration<K, V> configuration) {
        all.removeIf(one -> one.configuration().equals(configuration));
        if (all.isEmpty()) {
            unfollow();
        }
    }

    /** Stops hearing of other processes. */
    synchronized void unfollow() {
        if (following != null) {
            entries.unfollow();
            following.follower().close();
            following = null;
        }
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    /** @param value the new one; null of what is gone */
    void tell(EventType type, K key, @Nullable V value, @Nullable V former) {
        for (Listener<K, V> one : all) {
            Event<K, V> event = event(one, type, key, value, former);
            if (one.configuration().isSynchronous()) {
                tell(one, event);
            } else {
                later(() -> tell(one, event));
            }
        }
    }

    /** Tells a difference that a call of this process has found, if any. */
    void tell(K key, @Nullable Difference difference) {
        if (difference != null) {
            tell(difference.type(), key, entries.value(difference.value()), formerValue(difference));
        }
    }

    /** Tells what no call of this process has done, and waits until all listeners have heard it: slow listeners hear less, and nothing piles up. */
    private void tellDifference(Key stored, Difference difference) {
        try {
            K key = entries.key(stored);
            V value = entries.value(difference.value());
            V former = formerValue(difference);
            for (Listener<K, V> one : all) {
                Event<K, V> event = event(one, difference.type(), key, value, former);
                later(() -> tell(one, event));
            }
        } catch (RuntimeException e) {
            LOG.warn("listeners of the cache '{}' were not told of an entry: {}", cache.getName(), e.toString());
        }
        CompletableFuture<Boolean> heard = new CompletableFuture<>();
        later(() -> heard.complete(true));
        heard.join();
    }

    /** Returns null also for a value whose class has changed: the value that replaces it is told all the same. */
    private @Nullable V formerValue(Difference difference) {
        try {
            return entries.value(difference.former());
        } catch (RuntimeException e) {
            LOG.debug("an old value cannot be read any more", e);
            return null;
        }
    }

    private Event<K, V> event(Listener<K, V> to, EventType type, K key, @Nullable V value, @Nullable V former) {
        V told = to.configuration().isOldValueRequired() ? former : null;
        return new Event<>(cache, type, key, value == null ? told : value, told);
    }

    private static <K, V> void tell(Listener<K, V> one, Event<K, V> event) {
        try {
            if (one.filter() == null || one.filter().evaluate(event)) {
                told(one.listener(), event);
            }
        } catch (CacheEntryListenerException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new CacheEntryListenerException("a listener has failed", e);
        }
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static void told(CacheEntryListener<?, ?> listener, Event<?, ?> event) {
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

    private void later(Runnable telling) {
        synchronized (waiting) {
            if (waiting.isEmpty()) {
                background.execute(this::tellWaiting);
            }
            waiting.add(telling);
        }
    }

    /** One event stays in the list while it is told, so that nobody else begins. */
    private void tellWaiting() {
        boolean isMore = true;
        while (isMore) {
            Runnable next;
            synchronized (waiting) {
                next = waiting.get(0);
            }
            try {
                next.run();
            } catch (RuntimeException | Error e) {
                // Whatever it throws, the events behind it are told.
                LOG.warn("a listener has failed", e);
            } finally {
                synchronized (waiting) {
                    waiting.remove(0);
                    isMore = !waiting.isEmpty();
                }
            }
        }
    }

    /** What may want to be closed with the cache. */
    List<@Nullable Object> parts() {
        List<@Nullable Object> parts = new ArrayList<>();
        for (Listener<K, V> one : all) {
            parts.add(one.listener());
            parts.add(one.filter());
        }
        return parts;
    }

    /** What has happened to an entry. */
    private static final class Event<K, V> extends CacheEntryEvent<K, V> {
        private static final long serialVersionUID = 1L;

        private final transient K key;
        private final transient @Nullable V value;
        private final transient @Nullable V former;

        Event(Cache<K, V> cache, EventType type, K key, @Nullable V value, @Nullable V former) {
            super(cache, type);
            this.key = key;
            this.value = value;
            this.former = former;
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
            return former;
        }

        @Override
        public boolean isOldValueAvailable() {
            return former != null;
        }

        @Override
        public <T> T unwrap(Class<T> type) {
            return Unwrapping.unwrap(this, type);
        }
    }
}
