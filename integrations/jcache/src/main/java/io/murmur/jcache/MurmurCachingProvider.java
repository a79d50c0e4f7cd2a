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
 * JCache's way to Murmur. A manager's URI names nodes of its cluster, as {@code murmur://10.0.0.1:7101,10.0.0.2:7101}; {@code javax.cache.Caching} finds this class by itself. The
 * default URI is that of the system property {@code murmur.uri}, or a node on this machine. Safe from any thread.
 */
public final class MurmurCachingProvider implements CachingProvider {

    /** The system property that has the default URI. */
    public static final String DEFAULT_URI = "murmur.uri";

    private record Place(ClassLoader loader, URI uri) {}

    private final Map<Place, JCacheManager> managers = new HashMap<>();

    @Override
    public synchronized CacheManager getCacheManager(
            @Nullable URI uri, @Nullable ClassLoader classLoader, @Nullable Properties properties) {
        Place place = new Place(
                classLoader == null ? getDefaultClassLoader() : classLoader, uri == null ? getDefaultURI() : uri);
        Properties own = properties == null ? getDefaultProperties() : properties;
        return managers.computeIfAbsent(place, asked -> new JCacheManager(this, asked.uri(), asked.loader(), own));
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
        close(place -> true);
    }

    @Override
    public void close(ClassLoader classLoader) {
        close(place -> place.loader().equals(classLoader));
    }

    @Override
    public void close(URI uri, ClassLoader classLoader) {
        close(new Place(classLoader, uri)::equals);
    }

    private void close(Predicate<Place> which) {
        Map<Place, JCacheManager> closing;
        synchronized (this) {
            closing = new HashMap<>(managers);
            closing.keySet().removeIf(which.negate());
            managers.keySet().removeAll(closing.keySet());
        }
        closing.values().forEach(JCacheManager::close);
    }

    synchronized void closed(JCacheManager manager) {
        managers.values().remove(manager);
    }

    /** Values are stored by value: what is read is a copy of its own. */
    @Override
    public boolean isSupported(OptionalFeature feature) {
        return false;
    }
}
