package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.grid.jcache.Bucket4jJCache;
import jakarta.persistence.Cacheable;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests unmodified third-party libraries that use a JCache provider. */
@Timeout(60)
class LibrariesTest {

    private final CacheManager manager = Caching.getCachingProvider().getCacheManager();

    @Entity
    @Cacheable
    static class Town {
        @Id
        long id;
    }

    @Test
    void hibernateIsDirectedToTheRegionFactory() {
        Configuration configuration = new Configuration()
                .addAnnotatedClass(Town.class)
                .setProperty("hibernate.connection.url", "jdbc:h2:mem:towns")
                .setProperty("hibernate.cache.use_second_level_cache", "true")
                .setProperty("hibernate.cache.region.factory_class", "jcache")
                .setProperty("hibernate.javax.cache.missing_cache_strategy", "create");

        assertThatThrownBy(configuration::buildSessionFactory)
                .hasStackTraceContaining("io.murmur.hibernate.MurmurRegionFactory");
    }

    @Test
    void bucket4jTracksRemainingTokens() {
        Cache<String, byte[]> cache = manager.createCache("buckets", new MutableConfiguration<>());
        try {
            Bucket bucket = Bucket4jJCache.entryProcessorBasedBuilder(cache)
                    .build()
                    .builder()
                    .build(
                            "caller",
                            () -> BucketConfiguration.builder()
                                    .addLimit(limit -> limit.capacity(10).refillGreedy(1, Duration.ofHours(1)))
                                    .build());

            assertThat(bucket.tryConsume(7)).isTrue();
            assertThat(bucket.tryConsume(7)).isFalse();
            assertThat(bucket.getAvailableTokens()).isEqualTo(3);
        } finally {
            manager.destroyCache("buckets");
        }
    }

    @Test
    void resilience4jCallsOnceForEachKey() throws Throwable {
        Cache<String, String> cache = manager.createCache("answers", new MutableConfiguration<>());
        try {
            AtomicInteger calls = new AtomicInteger();
            Function<String, String> ask = io.github.resilience4j.cache.Cache.decorateSupplier(
                    io.github.resilience4j.cache.Cache.of(cache), () -> "answer " + calls.incrementAndGet());

            assertThat(ask.apply("question")).isEqualTo("answer 1");
            assertThat(ask.apply("question")).isEqualTo("answer 1");
        } finally {
            manager.destroyCache("answers");
        }
    }
}
