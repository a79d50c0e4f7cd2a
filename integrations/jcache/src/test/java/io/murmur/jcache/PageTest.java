package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.expiry.CreatedExpiryPolicy;
import javax.cache.expiry.Duration;
import javax.cache.spi.CachingProvider;
import org.junit.jupiter.api.Test;

/** Runs a copy of the example in docs/guides/jcache.md, and checks that the two match. */
class PageTest {

    private static final String URI_OF_PAGE = "murmur://127.0.0.1:7101";

    @Test
    void theExampleRuns() {
        String uri = System.getProperty(MurmurCachingProvider.DEFAULT_URI, URI_OF_PAGE);
        CachingProvider provider = Caching.getCachingProvider("io.murmur.jcache.MurmurCachingProvider");
        CacheManager manager = provider.getCacheManager(URI.create(uri), null);
        Cache<String, Integer> stock = manager.createCache(
                "stock",
                new MutableConfiguration<String, Integer>()
                        .setTypes(String.class, Integer.class)
                        .setExpiryPolicyFactory(CreatedExpiryPolicy.factoryOf(Duration.TEN_MINUTES)));

        stock.put("tea", 3);
        stock.invoke("tea", (entry, arguments) -> {
            entry.setValue(entry.getValue() - 1); // atomic across all processes
            return entry.getValue();
        });

        assertThat(stock.get("tea")).isEqualTo(2);
        manager.destroyCache("stock");
    }

    @Test
    void guideMatchesTestedExample() throws IOException {
        String page = withoutWhitespace(
                Files.readString(Path.of("../../docs/guides/jcache.md")).split("```(java\n)?")[1]);
        String source = withoutWhitespace(Files.readString(Path.of("src/test/java/io/murmur/jcache/PageTest.java")));

        assertThat(source).contains(page.replace("URI.create(\"" + URI_OF_PAGE + "\")", "URI.create(uri)"));
    }

    private static String withoutWhitespace(String code) {
        return code.replaceAll("\\s+", "");
    }
}
