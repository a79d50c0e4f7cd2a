package io.murmur.benchmarks.loads;

import io.murmur.spring.MurmurAutoConfiguration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.cache.CacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Starts Spring contexts that have a cache manager with its default serializer, and one bean that uses it. */
public final class SpringContexts {

    private SpringContexts() {}

    /** Starts a context with Murmur's starter and further properties. A failed request throws, and is not a miss. */
    public static AnnotationConfigApplicationContext withMurmur(String seeds, Map<String, String> more, Class<?> bean) {
        Map<String, Object> properties = new HashMap<>(more);
        properties.put("spring.murmur.seeds", seeds);
        properties.put("spring.murmur.timeout", "10s");
        properties.put("spring.murmur.on-failure", "fail");
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("benchmark", properties));
        AutoConfigurationPackages.register(context, bean.getPackageName());
        context.register(MurmurAutoConfiguration.class, bean);
        context.refresh();
        return context;
    }

    /** Starts a context whose caches are the maps of another client. */
    static AnnotationConfigApplicationContext withMaps(JavaClient client, List<String> caches, Class<?> bean) {
        SimpleCacheManager manager = new SimpleCacheManager();
        manager.setCaches(caches.stream()
                .map(name -> new MapCache(name, client.objects(name)))
                .toList());
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(CacheManager.class, () -> manager);
        context.register(bean);
        context.refresh();
        return context;
    }

    private static final class MapCache extends ConcurrentMapCache {
        private final JavaClient.ObjectMap objects;

        MapCache(String name, JavaClient.ObjectMap objects) {
            super(name, objects.map(), false);
            this.objects = objects;
        }

        @Override
        public void put(Object key, @Nullable Object value) {
            objects.put().accept(key, Objects.requireNonNull(value));
        }

        @Override
        public void evict(Object key) {
            objects.delete().accept(key);
        }
    }
}
