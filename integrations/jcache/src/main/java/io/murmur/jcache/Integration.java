package io.murmur.jcache;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.cache.Cache;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CacheLoaderException;
import javax.cache.integration.CacheWriter;
import javax.cache.integration.CacheWriterException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A cache's loader and writer, as far as it has them. */
final class Integration<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(Integration.class);

    private final @Nullable CacheLoader<K, V> loader;
    private final @Nullable CacheWriter<? super K, ? super V> writer;
    private final boolean readsThrough;

    @SuppressWarnings("unchecked")
    Integration(CompleteConfiguration<K, V> configuration) {
        this.loader = configuration.getCacheLoaderFactory() == null
                ? null
                : configuration.getCacheLoaderFactory().create();
        this.writer = configuration.getCacheWriterFactory() == null || !configuration.isWriteThrough()
                ? null
                : (CacheWriter<? super K, ? super V>)
                        configuration.getCacheWriterFactory().create();
        this.readsThrough = configuration.isReadThrough() && loader != null;
    }

    boolean readsThrough() {
        return readsThrough;
    }

    boolean hasLoader() {
        return loader != null;
    }

    /** Null where there is no value. */
    @Nullable
    V load(K key) {
        try {
            return loader == null ? null : loader.load(key);
        } catch (CacheLoaderException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new CacheLoaderException("the loader has failed", e);
        }
    }

    /** Returns those that there are. */
    Map<K, V> loadAll(Collection<? extends K> keys) {
        if (loader == null || keys.isEmpty()) {
            return Map.of();
        }
        Map<K, V> found;
        try {
            found = new HashMap<>(loader.loadAll(keys));
        } catch (CacheLoaderException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new CacheLoaderException("the loader has failed", e);
        }
        found.values().removeIf(value -> value == null);
        return found;
    }

    private interface Writing {
        void run();
    }

    private static void write(Writing writing) {
        try {
            writing.run();
        } catch (CacheWriterException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new CacheWriterException("the writer has failed", e);
        }
    }

    void write(K key, V value) {
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(() -> to.write(new JCacheEntry<>(key, value)));
        }
    }

    void delete(K key) {
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(() -> to.delete(key));
        }
    }

    /** Some that were written, and why the others were not; null when all were. */
    record Written<K>(Collection<K> keys, @Nullable CacheWriterException failure) {
        void throwIfFailed() {
            if (failure != null) {
                throw failure;
            }
        }
    }

    /** The writer takes out of the collection what it has written. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    Written<K> writeAll(Map<? extends K, ? extends V> entries) {
        CacheWriter<? super K, ? super V> to = writer;
        List<K> all = new ArrayList<>(entries.keySet());
        if (to == null || entries.isEmpty()) {
            return new Written<>(all, null);
        }
        List<Cache.Entry<? extends K, ? extends V>> left = new ArrayList<>();
        entries.forEach((key, value) -> left.add(new JCacheEntry<K, V>(key, value)));
        try {
            write(() -> to.writeAll((Collection) left));
            return new Written<>(all, null);
        } catch (CacheWriterException e) {
            left.forEach(entry -> all.remove(entry.getKey()));
            return new Written<>(all, e);
        }
    }

    Written<K> deleteAll(Collection<? extends K> keys) {
        CacheWriter<? super K, ? super V> to = writer;
        List<K> all = new ArrayList<>(keys);
        if (to == null || keys.isEmpty()) {
            return new Written<>(all, null);
        }
        List<K> left = new ArrayList<>(keys);
        try {
            write(() -> to.deleteAll(left));
            return new Written<>(all, null);
        } catch (CacheWriterException e) {
            all.removeAll(left);
            return new Written<>(all, e);
        }
    }

    /** What may want to be closed with the cache. */
    List<@Nullable Object> parts() {
        List<@Nullable Object> parts = new ArrayList<>();
        parts.add(loader);
        parts.add(writer);
        return parts;
    }

    /** Closes a part of a cache that wants to be closed. */
    static void close(@Nullable Object part) {
        if (part instanceof Closeable closeable) {
            try {
                closeable.close();
            } catch (IOException | RuntimeException e) {
                LOG.warn("a part of a cache was not closed: {}", part, e);
            }
        }
    }
}
