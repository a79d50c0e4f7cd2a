package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CompletionListenerFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests cases that the JCache TCK omits: concurrent callers and undecodable values. */
class ConcurrencyTest {

    private static final String NAME = "meeting";
    private static final int LOADED = 100;

    private volatile Consumer<String> whileLoading = key -> {};

    private final CacheManager manager =
            Caching.getCachingProvider(MurmurCachingProvider.class.getName()).getCacheManager();
    private final Cache<String, Integer> cache = manager.createCache(
            NAME,
            new MutableConfiguration<String, Integer>()
                    .setTypes(String.class, Integer.class)
                    .setReadThrough(true)
                    .setCacheLoaderFactory(Loader::new));

    private final class Loader implements CacheLoader<String, Integer> {
        @Override
        public Integer load(String key) {
            whileLoading.accept(key);
            return LOADED;
        }

        @Override
        public Map<String, Integer> loadAll(Iterable<? extends String> keys) {
            Map<String, Integer> all = new HashMap<>();
            keys.forEach(key -> all.put(key, load(key)));
            return all;
        }
    }

    @AfterEach
    void destroy() {
        manager.destroyCache(NAME);
    }

    @Test
    void loadDoesNotRestoreConcurrentlyRemovedEntry() throws Exception {
        cache.put("replaced", 1);
        whileLoading = key -> {
            if (!key.equals("kept")) {
                cache.remove(key);
            }
        };

        assertThat(cache.get("one")).isEqualTo(LOADED);
        assertThat(cache.getAll(Set.of("many", "kept"))).containsOnlyKeys("many", "kept");
        loadAll("new", "replaced");

        assertThat(cache).extracting(Cache.Entry::getKey).containsExactly("kept");
    }

    @Test
    void loadDoesNotOverwriteConcurrentPut() throws Exception {
        cache.put("replaced", 1);
        whileLoading = key -> cache.put(key, 2);

        cache.get("one");
        cache.getAll(Set.of("many"));
        loadAll("new", "replaced");

        assertThat(cache).extracting(Cache.Entry::getValue).containsExactly(2, 2, 2, 2);
    }

    private void loadAll(String... keys) throws Exception {
        CompletionListenerFuture done = new CompletionListenerFuture();
        cache.loadAll(Set.of(keys), true, done);
        done.get();
    }

    @Test
    void entryProcessorsAreAtomic() {
        cache.put("count", 0);
        Runnable adding = () -> IntStream.range(0, 25)
                .forEach(turn -> cache.invoke("count", (entry, arguments) -> {
                    entry.setValue(entry.getValue() + 1);
                    return true;
                }));

        List<CompletableFuture<Void>> callers = IntStream.range(0, 4)
                .mapToObj(caller -> CompletableFuture.runAsync(adding, task -> new Thread(task).start()))
                .toList();
        callers.forEach(CompletableFuture::join);

        assertThat(cache.get("count")).isEqualTo(100);
    }

    @Test
    void treatsUndecodableValueAsAbsent() {
        manager.unwrap(MurmurClient.class)
                .cache(NAME, Codec.string(), Codec.string())
                .putAll(Map.of("one", "no object", "many", "no object", "put", "no object"));

        assertThat(cache.get("one")).isEqualTo(LOADED);
        assertThat(cache.getAll(Set.of("many"))).containsEntry("many", LOADED);
        assertThat(cache.putIfAbsent("put", 1)).isTrue();
    }
}
