package io.murmur.benchmarks.peers.cacheable;

import java.util.concurrent.atomic.LongAdder;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Configuration;

/** A Spring bean with a typical {@code @Cacheable} method. */
@EnableCaching
@Configuration
class CachedMethod {

    static final String CACHE = "products";

    private static final String REST = "x".repeat(90);

    private final LongAdder calls = new LongAdder();

    @Cacheable(CACHE)
    public String find(long id) {
        calls.increment();
        return id + REST;
    }

    /** Returns the number of cache misses. */
    public long calls() {
        return calls.sum();
    }
}
