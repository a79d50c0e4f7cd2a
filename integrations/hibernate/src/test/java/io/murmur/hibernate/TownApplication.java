package io.murmur.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import jakarta.persistence.Cacheable;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.hibernate.cfg.Configuration;
import org.jspecify.annotations.Nullable;

/** One instance of an application, with its own client and session factory, and a clock that tests advance. */
final class TownApplication implements AutoCloseable {

    static final MarketId MARKET = new MarketId(DayOfWeek.MONDAY, 1);

    @Entity(name = "Town")
    @Cacheable
    @NaturalIdCache
    static class Town {
        @Id
        long id;

        @NaturalId(mutable = true)
        String code = "old";

        String name = "old";

        @ElementCollection
        @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
        Set<String> streets = new HashSet<>(Set.of("old"));

        @OneToMany(mappedBy = "town")
        @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
        Set<Market> markets = new HashSet<>();
    }

    @Embeddable
    record MarketId(DayOfWeek weekday, int number) {}

    @Entity(name = "Market")
    @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
    static class Market {
        @EmbeddedId
        MarketId id = MARKET;

        @ManyToOne
        @Nullable
        Town town;

        String name = "old";
    }

    private final AtomicLong clockOffsetSeconds = new AtomicLong();
    private volatile Consumer<String> beforeRequest = operation -> {};
    private final MurmurClient client;
    private final SessionFactory factory;

    TownApplication(String seed, String database) {
        client = MurmurClient.builder()
                .seed(seed)
                .requestTimeout(Duration.ofSeconds(60))
                .observer((operation, cache) -> {
                    beforeRequest.accept(operation);
                    return failure -> {};
                })
                .build();
        Configuration configuration = configuration(database).addAnnotatedClasses(Town.class, Market.class);
        configuration.getProperties().put("hibernate.cache.murmur.client", client);
        configuration
                .getProperties()
                .put(
                        "hibernate.cache.region.factory_class",
                        new MurmurRegionFactory(() -> Instant.now().plusSeconds(clockOffsetSeconds.get())));
        factory = configuration.buildSessionFactory();
    }

    static Configuration configuration(String database) {
        return new Configuration()
                .setProperty("hibernate.connection.url", database)
                .setProperty("hibernate.connection.isolation", "REPEATABLE_READ")
                .setProperty("hibernate.hbm2ddl.auto", "update")
                .setProperty("hibernate.generate_statistics", "true")
                .setProperty("hibernate.cache.use_query_cache", "true")
                .setProperty("hibernate.cache.auto_evict_collection_cache", "true")
                .setProperty("hibernate.cache.region.factory_class", "io.murmur.hibernate.MurmurRegionFactory")
                .setProperty("hibernate.cache.murmur.lock_timeout_seconds", "600");
    }

    SessionFactory factory() {
        return factory;
    }

    /** Sets all data to "old". */
    void reset() {
        factory.getSchemaManager().truncate();
        factory.getCache().evictAllRegions();
        factory.inTransaction(session -> {
            session.persist(new Town());
            session.persist(new Market());
        });
    }

    /** Runs a callback with the name of each operation that is about to be sent to the cluster. */
    void beforeRequest(Consumer<String> callback) {
        beforeRequest = callback;
    }

    /** Runs an action once, before the next request with this operation. */
    void beforeNext(String wanted, Runnable action) {
        beforeRequest(operation -> {
            if (operation.equals(wanted)) {
                beforeRequest(ignored -> {});
                action.run();
            }
        });
    }

    void disconnect() {
        beforeRequest(operation -> {
            throw new IllegalStateException("disconnected");
        });
    }

    void passLockTimeout() {
        clockOffsetSeconds.addAndGet(601);
    }

    Session begin() {
        Session session = factory.openSession();
        session.beginTransaction();
        return session;
    }

    /** Runs an action after the database has committed, and before the cache is notified. */
    static void afterCommit(Session session, Runnable action) {
        session.getTransaction().runAfterCompletion(status -> action.run());
    }

    String read(CachedData data) {
        return factory.fromTransaction(data::read);
    }

    void write(CachedData data) {
        factory.inTransaction(data::write);
    }

    /**
     * Reads often enough to learn the stamps of all guards, to store the entry and to hit it. Returns whether it did
     * hit.
     */
    boolean assertReads(CachedData data, String expected) {
        for (int i = 0; i < 5; i++) {
            factory.getStatistics().clear();
            assertThat(read(data)).as("%s", data).isEqualTo(expected);
        }
        return factory.getStatistics().getPrepareStatementCount() == 0;
    }

    void assertCaches(CachedData data, String expected) {
        assertThat(assertReads(data, expected))
                .as("%s is read without SQL", data)
                .isTrue();
    }

    @Override
    public void close() {
        factory.close();
        client.close();
    }
}
