package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Calendar;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Keys and expected values match when they are equal, whatever their serialized bytes are. */
class EqualityTest {

    private final CacheManager manager = Caching.getCachingProvider().getCacheManager();
    private final Cache<Object, Object> cache = manager.createCache("equality", new MutableConfiguration<>());

    @AfterEach
    void destroy() {
        manager.destroyCache("equality");
    }

    @Test
    void equalKeysAndValuesMatch() {
        LocalDate day = LocalDate.of(2026, 1, 2);
        Object equalKey = Arrays.asList(day, LocalDate.of(2026, 1, 2));
        cache.put(List.of(day, day), Set.of(1, 2));

        assertThat(cache.replace(equalKey, new TreeSet<>(Set.of(1, 2)), new byte[] {1}))
                .isTrue();
        assertThat(cache.replace(equalKey, new byte[] {1}, new byte[] {2})).isTrue();
        assertThat(cache.remove(equalKey, new byte[] {1})).isFalse();
        assertThat(cache.remove(equalKey, new byte[] {2})).isTrue();
    }

    @Test
    void rejectsAKeyWithoutACanonicalForm() {
        assertThatThrownBy(() -> cache.put(Calendar.getInstance(), 1))
                .isInstanceOf(CacheException.class)
                .hasMessageContaining("a cache key cannot contain a java.util.");
    }

    @Test
    void iterationSkipsUnreadableKeys() {
        cache.put(Set.of(1), 1);
        manager.unwrap(MurmurClient.class)
                .cache("equality", Codec.string(), Codec.string())
                .put("foreign", "");

        assertThat(cache).extracting(Cache.Entry::getKey).containsExactly(Set.of(1));
    }
}
