package io.murmur.spring;

import static java.util.Objects.requireNonNull;

import io.murmur.client.MurmurClient;
import io.murmur.spring.serializer.Serializers;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.util.ClassUtils;

/**
 * The Spring cache manager for a Murmur cluster. A cache that does not exist in the cluster is created on first use.
 * Thread-safe.
 */
public final class MurmurCacheManager implements CacheManager, DisposableBean {

    private final MurmurClient client;
    private final MurmurProperties properties;
    private final Serializers serializers;
    private final SpringThreads threads = new SpringThreads();
    private final Map<String, SpringCache> caches = new ConcurrentHashMap<>();
    private final List<Consumer<SpringCache>> listeners = new CopyOnWriteArrayList<>();

    /**
     * Creates a manager with the built-in serializers, which allow only JDK value types and the properties' allowed types.
     *
     * @throws IllegalArgumentException if the settings of a cache are invalid
     */
    public MurmurCacheManager(MurmurClient client, MurmurProperties properties) {
        this(
                client,
                properties,
                new Serializers(
                        requireNonNull(ClassUtils.getDefaultClassLoader()),
                        properties.getAllowedTypes(),
                        name -> null));
    }

    /**
     * Creates a manager, and starts to create the configured caches in the cluster. It never closes the client.
     *
     * @throws IllegalArgumentException if the settings of a cache are invalid
     */
    public MurmurCacheManager(MurmurClient client, MurmurProperties properties, Serializers serializers) {
        this.client = client;
        this.properties = properties;
        this.serializers = serializers;
        // Reject invalid defaults at startup, instead of on the first use of a cache.
        Optional.ofNullable(properties.getDefaults().getSerializer()).ifPresent(serializers::get);
        ClusterOptions.of(properties.getDefaults(), properties.getDefaults());
        properties.getCaches().keySet().forEach(this::open);
    }

    /** Returns a cache. While it is being created in the cluster, every caller waits for up to the configured timeout. */
    @Override
    public Cache getCache(String name) {
        SpringCache known = caches.get(name);
        SpringCache cache = known != null ? known : open(name);
        cache.awaitCreation();
        Cache handle = new CacheHandle(cache);
        return properties.isTransactionAware() ? new TransactionAwareCacheDecorator(handle) : handle;
    }

    private SpringCache open(String name) {
        SpringCache created = new SpringCache(name, client, properties, serializers, threads);
        SpringCache before = caches.putIfAbsent(name, created);
        if (before != null) {
            return before;
        }
        created.startCreation();
        listeners.forEach(listener -> listener.accept(created));
        return created;
    }

    @Override
    public Collection<String> getCacheNames() {
        return List.copyOf(caches.keySet());
    }

    /** Passes each existing and future cache to the callback. */
    void onEachCache(Consumer<SpringCache> listener) {
        listeners.add(listener);
        caches.values().forEach(listener);
    }

    @Override
    public void destroy() {
        threads.close();
        caches.values().forEach(SpringCache::close);
    }
}
