package io.murmur.benchmarks.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.benchmarks.driver.DriverProcess;
import io.murmur.benchmarks.driver.Target;
import io.murmur.benchmarks.loads.SpringContexts;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;

/**
 * The client process of {@code bench peers} that uses Murmur through Spring's annotations, with strings as keys and
 * values. Arguments: the comma-separated node addresses, and optionally the client's zone.
 */
final class SpringDriver implements Target {

    /** A bean without a data source: the load decides what to write after a miss. */
    @EnableCaching
    @Configuration
    static class Entries {
        @Cacheable(cacheNames = "entries", unless = "#result == null")
        public @Nullable String get(String key) {
            return null;
        }

        @CachePut(cacheNames = "entries", key = "#p0")
        public String put(String key, String value) {
            return value;
        }
    }

    private final AnnotationConfigApplicationContext context;
    private final Entries entries;
    private volatile int valueBytes;

    private SpringDriver(List<String> arguments) {
        Map<String, String> settings = new HashMap<>();
        arguments.stream().skip(1).forEach(zone -> settings.put("spring.murmur.zone", zone));
        context = SpringContexts.withMurmur(arguments.get(0), settings, Entries.class);
        entries = context.getBean(Entries.class);
    }

    public static void main(String[] arguments) {
        DriverProcess.serve(arguments, SpringDriver::new);
    }

    @Override
    public boolean isBlocking() {
        return true;
    }

    @Override
    public void expect(int bytes) {
        valueBytes = bytes;
    }

    @Override
    public CompletionStage<Boolean> get(byte[] key) {
        String value = entries.get(new String(key, US_ASCII));
        return completedFuture(value != null && value.length() == valueBytes);
    }

    @Override
    public CompletionStage<?> put(byte[] key, byte[] value) {
        String text = Base64.getEncoder().encodeToString(value).substring(0, value.length);
        return completedFuture(entries.put(new String(key, US_ASCII), text));
    }

    @Override
    public void close() {
        context.close();
    }
}
