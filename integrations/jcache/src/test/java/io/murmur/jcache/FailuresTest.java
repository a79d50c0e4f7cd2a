package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CacheWriter;
import javax.cache.integration.CacheWriterException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests writer failures, cluster failures and slow cache creation. */
class FailuresTest {

    private static final String NAME = "failing";

    private final CacheManager manager =
            Caching.getCachingProvider(MurmurCachingProvider.class.getName()).getCacheManager();
    private final MurmurClient client = manager.unwrap(MurmurClient.class);
    private final MutableConfiguration<String, String> texts =
            new MutableConfiguration<String, String>().setTypes(String.class, String.class);

    @AfterEach
    void destroy() {
        manager.destroyCache(NAME);
    }

    /** A writer that fails. Another process removes the key "removed" just before. */
    private final class FailingWriter implements CacheWriter<String, String> {
        @Override
        public void write(Cache.Entry<? extends String, ? extends String> entry) {
            if (entry.getKey().equals("removed")) {
                client.cache(NAME, Codec.string(), Codec.string()).delete("removed");
            }
            throw new IllegalStateException("the database is down");
        }

        @Override
        public void writeAll(Collection<Cache.Entry<? extends String, ? extends String>> entries) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void delete(Object key) {
            throw new IllegalStateException("the database is down");
        }

        @Override
        public void deleteAll(Collection<?> keys) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void writerFailureRollsBackOnlyItsOwnChange() {
        Cache<String, String> cache =
                manager.createCache(NAME, texts.setWriteThrough(true).setCacheWriterFactory(FailingWriter::new));
        client.cache(NAME, Codec.string(), Codec.string()).putAll(Map.of("kept", "former", "removed", "former"));

        assertThat(List.<ThrowingCallable>of(
                        () -> cache.replace("kept", "new"),
                        () -> cache.remove("kept", "former"),
                        () -> cache.putIfAbsent("absent", "new"),
                        () -> cache.replace("removed", "new")))
                .allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(CacheWriterException.class));

        assertThat(cache.getAll(Set.of("kept", "absent", "removed"))).isEqualTo(Map.of("kept", "former"));
    }

    /** A loader that drops the cache during the load. */
    private final class DroppingLoader implements CacheLoader<String, String> {
        @Override
        public String load(String key) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Map<String, String> loadAll(Iterable<? extends String> keys) {
            client.dropCache(NAME);
            return Map.of("k", "loaded");
        }
    }

    @Test
    void wrapsClusterFailureInCacheException() {
        Cache<String, String> cache =
                manager.createCache(NAME, texts.setReadThrough(true).setCacheLoaderFactory(DroppingLoader::new));

        assertThat(cache.getAll(Set.of("k")))
                .as("as with get, a loaded value is returned even if it cannot be stored")
                .containsEntry("k", "loaded");

        assertThat(List.<ThrowingCallable>of(
                        () -> cache.getAll(Set.of("k")),
                        () -> cache.get("k"),
                        () -> cache.put("k", "v"),
                        () -> cache.remove("k"),
                        () -> cache.iterator().hasNext(),
                        cache::clear))
                .allSatisfy(call -> assertThatThrownBy(call)
                        .isInstanceOf(CacheException.class)
                        .hasCauseInstanceOf(MurmurException.class));
    }

    @Test
    void listenerRegistrationDoesNotBlockManager() {
        CacheEntryCreatedListener<String, String> listener = events -> {};
        texts.addCacheEntryListenerConfiguration(new MutableCacheEntryListenerConfiguration<>(
                () -> {
                    assertThat(CompletableFuture.supplyAsync(manager::getCacheNames, task -> new Thread(task).start()))
                            .succeedsWithin(10, TimeUnit.SECONDS);
                    return listener;
                },
                null,
                false,
                true));

        assertThat(manager.createCache(NAME, texts)).isSameAs(manager.getCache(NAME));
    }
}
