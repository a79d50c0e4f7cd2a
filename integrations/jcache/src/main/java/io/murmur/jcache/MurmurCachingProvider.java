package io.murmur.jcache;

import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.function.Predicate;
import javax.cache.CacheManager;
import javax.cache.configuration.OptionalFeature;
import javax.cache.spi.CachingProvider;
import org.jspecify.annotations.Nullable;

/**
 * The JCache (JSR-107) provider for Murmur, which {@code javax.cache.Caching} discovers automatically. A cache
 * manager's URI lists seed nodes, such as {@code murmur://10.0.0.1:7101,10.0.0.2:7101}. The default URI is the system
 * property {@code murmur.uri}, or else {@code murmur://127.0.0.1:7101}. Thread-safe.
 */
public final class MurmurCachingProvider implements CachingProvider {

    /** The name of the system property that sets the default URI. */
    public static final String DEFAULT_URI = "murmur.uri";

    private record ManagerKey(ClassLoader loader, URI uri) {}

    private final Map<ManagerKey, JCacheManager> managers = new HashMap<>();

    @Override
    public synchronized CacheManager getCacheManager(
            @Nullable URI uri, @Nullable ClassLoader classLoader, @Nullable Properties properties) {
        ManagerKey key = new ManagerKey(
                classLoader == null ? getDefaultClassLoader() : classLoader, uri == null ? getDefaultURI() : uri);
        Properties effectiveProperties = properties == null ? getDefaultProperties() : properties;
        return managers.computeIfAbsent(
                key, absent -> new JCacheManager(this, absent.uri(), absent.loader(), effectiveProperties));
    }

    @Override
    public CacheManager getCacheManager(@Nullable URI uri, @Nullable ClassLoader classLoader) {
        return getCacheManager(uri, classLoader, null);
    }

    @Override
    public CacheManager getCacheManager() {
        return getCacheManager(null, null, null);
    }

    @Override
    public ClassLoader getDefaultClassLoader() {
        return getClass().getClassLoader();
    }

    @Override
    public URI getDefaultURI() {
        return URI.create(System.getProperty(DEFAULT_URI, "murmur://127.0.0.1:7101"));
    }

    @Override
    public Properties getDefaultProperties() {
        return new Properties();
    }

    @Override
    public void close() {
        close(key -> true);
    }

    @Override
    public void close(ClassLoader classLoader) {
        close(key -> key.loader().equals(classLoader));
    }

    @Override
    public void close(URI uri, ClassLoader classLoader) {
        close(new ManagerKey(classLoader, uri)::equals);
    }

    private void close(Predicate<ManagerKey> filter) {
        Map<ManagerKey, JCacheManager> closing;
        synchronized (this) {
            closing = new HashMap<>(managers);
            closing.keySet().removeIf(filter.negate());
            managers.keySet().removeAll(closing.keySet());
        }
        closing.values().forEach(JCacheManager::close);
    }

    synchronized void closed(JCacheManager manager) {
        managers.values().remove(manager);
    }

    /** Returns false: store-by-reference is not supported, so each read returns a copy. */
    @Override
    public boolean isSupported(OptionalFeature feature) {
        return false;
    }
}
