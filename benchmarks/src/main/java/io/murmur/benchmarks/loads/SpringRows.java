package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import com.google.common.base.VerifyException;
import java.io.Serializable;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;

/** The rows of Spring's cache annotations. They use a tenth of the keys, and a record around each value. */
final class SpringRows {
    private static final String CACHE = "products";
    private static final String NEAR_CACHE = "near-products";

    static final List<Row> ROWS = List.of(
            Row.of("spring-hit", "a hit of `@Cacheable`", (clients, data) -> hit(clients, data, false)),
            Row.of("spring-near", "a hit of `@Cacheable` in a near cache", (clients, data) -> hit(clients, data, true)),
            Row.of("spring-put", "`@CachePut`", SpringRows::put),
            Row.of("spring-miss", "a miss of `@Cacheable(sync = true)`, then `@CacheEvict`", SpringRows::miss));

    private SpringRows() {}

    record Product(long id, String description, long priceCents, Instant updated, List<String> labels)
            implements Serializable {}

    /** A bean whose methods ask their caller for the value, as they would ask a database. */
    @EnableCaching
    @Configuration
    static class Products {
        @Cacheable(cacheNames = CACHE, key = "#p0")
        public Product find(String key, Supplier<Product> database) {
            return database.get();
        }

        @Cacheable(cacheNames = NEAR_CACHE, key = "#p0")
        public Product findNear(String key, Supplier<Product> database) {
            return database.get();
        }

        @Cacheable(cacheNames = CACHE, key = "#p0", sync = true)
        public Product findOnce(String key, Supplier<Product> database) {
            return database.get();
        }

        @CachePut(cacheNames = CACHE, key = "#p0")
        public Product save(String key, Product product) {
            return product;
        }

        @CacheEvict(CACHE)
        public void evict(String key) {}
    }

    private static Products products(Clients clients) throws Exception {
        Callable<AnnotationConfigApplicationContext> start = () -> clients.isMurmur()
                ? SpringContexts.withMurmur(
                        String.join(",", clients.endpoints().seeds()),
                        Map.of("spring.murmur.caches." + NEAR_CACHE + ".near-bytes", "" + MurmurJavaClient.NEAR_BYTES),
                        Products.class)
                : SpringContexts.withMaps(clients.java(), List.of(CACHE, NEAR_CACHE), Products.class);
        return clients.shared(AnnotationConfigApplicationContext.class, "", start)
                .getBean(Products.class);
    }

    private static Product product(Data data, int key, long stamp) {
        return new Product(key, data.value(key, stamp), 1999, Instant.now(), List.of("new", "sale"));
    }

    private static Product unexpectedMiss() {
        throw new VerifyException("a cached value is missing");
    }

    private static Load hit(Clients clients, Data all, boolean isNear) throws Exception {
        Data data = new Data(all.size().withFewerKeys());
        Products products = products(clients);
        BiFunction<String, Supplier<Product>, Product> find = isNear ? products::findNear : products::find;
        int threads = data.size().clients();
        int hits = isNear ? JavaCacheRows.HITS : 1;
        return Turn.onThreads(threads, hits, _ -> {
                    for (int hit = 0; hit < hits; hit++) {
                        int key = data.nextKey();
                        data.verifyValue(
                                key,
                                find.apply(data.key(key), SpringRows::unexpectedMiss)
                                        .description());
                    }
                })
                .preparedBy(() -> Turn.forEach(data.size().keys(), threads, key -> {
                    var _ = find.apply(data.key(key), () -> product(data, key, 0));
                }));
    }

    private static Load put(Clients clients, Data all) throws Exception {
        Data data = new Data(all.size().withFewerKeys());
        Products products = products(clients);
        Ledger<String> ledger = new Ledger<>();
        int threads = data.size().clients();
        return Turn.onThreads(threads, _ -> {
                    int key = data.nextKey();
                    products.save(data.key(key), product(data, key, ledger.stamp()));
                    ledger.wrote(data.key(key));
                })
                .checkedBy(() -> ledger.verify(Ledger.onThreads(
                        threads,
                        key -> products.find(key, SpringRows::unexpectedMiss).description())));
    }

    /** Each thread has one key, so that a miss also proves the previous eviction. */
    private static Load miss(Clients clients, Data data) throws Exception {
        Products products = products(clients);
        return Turn.onThreads(data.size().clients(), thread -> {
            String key = data.name("draft-" + thread);
            Product loaded = product(data, data.newKey(), 0);
            Verify.verify(products.findOnce(key, () -> loaded).id() == loaded.id(), "an evicted value was found");
            products.evict(key);
        });
    }
}
