package io.murmur.spring;

import io.murmur.client.MurmurClient;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

/**
 * The Spring cache manager for a Murmur cluster. A cache that does not exist in the cluster is created on first use.
 * Thread-safe.
 */
public final class SpringCaches implements CacheManager, DisposableBean {

    private final MurmurClient client;
    private final MurmurProperties properties;
    private final SpringThreads threads = new SpringThreads();
    private final Map<String, SpringCache> caches = new ConcurrentHashMap<>();
    private final List<Consumer<SpringCache>> watchers = new CopyOnWriteArrayList<>();

    public SpringCaches(MurmurClient client, MurmurProperties properties) {
        this.client = client;
        this.properties = properties;
        properties.getCaches().keySet().forEach(name -> {
            SpringCache cache = new SpringCache(name, client, properties, threads);
            caches.put(name, cache);
            cache.create();
        });
    }

    @Override
    public Cache getCache(String name) {
        SpringCache known = caches.get(name);
        if (known != null) {
            return known;
        }
        SpringCache created = new SpringCache(name, client, properties, threads);
        SpringCache before = caches.putIfAbsent(name, created);
        if (before != null) {
            return before;
        }
        created.create()
                .completeOnTimeout(null, properties.getTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .join();
        watchers.forEach(watcher -> watcher.accept(created));
        return created;
    }

    @Override
    public Collection<String> getCacheNames() {
        return List.copyOf(caches.keySet());
    }

    /** Passes each existing and future cache to the callback. */
    void onEachCache(Consumer<SpringCache> watcher) {
        watchers.add(watcher);
        caches.values().forEach(watcher);
    }

    @Override
    public void destroy() {
        threads.close();
        caches.values().forEach(SpringCache::close);
    }
}
