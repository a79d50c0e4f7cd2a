package io.murmur.benchmarks.peers.cacheable;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Configuration;

/** A Spring bean with typical {@code @Cacheable} methods. They share one cache, so their ids must differ. */
@EnableCaching
@Configuration
class CachedMethods {

    static final String CACHE = "products";

    record Product(long id, String name, long priceCents, Instant updated, List<String> labels)
            implements Serializable {}

    private final LongAdder misses = new LongAdder();

    @Cacheable(CACHE)
    public String description(long id) {
        misses.increment();
        return id + "x".repeat(90);
    }

    @Cacheable(CACHE)
    public Product product(long id) {
        misses.increment();
        return new Product(id, "Product " + id, 1999, Instant.now(), List.of("new", "sale"));
    }

    public long misses() {
        return misses.sum();
    }
}
