package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.ReadResult;
import java.time.Duration;
import java.util.Map;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.integration.CacheLoader;
import org.junit.jupiter.api.Test;

class LeasedLoadsTest {

    private static final String NAME = "eternal";

    private static final class Loader implements CacheLoader<String, String> {
        @Override
        public String load(String key) {
            return "loaded";
        }

        @Override
        public Map<String, String> loadAll(Iterable<? extends String> keys) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void eternalEntryIgnoresDefaultTtl() {
        CacheManager manager = Caching.getCachingProvider(MurmurCachingProvider.class.getName())
                .getCacheManager();
        MurmurClient client = manager.unwrap(MurmurClient.class);
        Cache<String, String> cache = manager.createCache(
                NAME,
                new MutableConfiguration<String, String>()
                        .setTypes(String.class, String.class)
                        .setReadThrough(true)
                        .setCacheLoaderFactory(Loader::new));
        try {
            client.alterCache(NAME, CacheOptions.defaults().ttl(Duration.ofHours(1)));

            assertThat(cache.get("k")).isEqualTo("loaded");

            ReadResult<String> stored =
                    client.cache(NAME, Codec.string(), Codec.string()).read("k");
            assertThat(stored.value()).contains("loaded");
            assertThat(stored.expiresAt()).isEmpty();
        } finally {
            manager.destroyCache(NAME);
        }
    }
}
