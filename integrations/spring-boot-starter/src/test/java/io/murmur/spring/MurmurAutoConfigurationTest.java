package io.murmur.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.testsupport.EmbeddedMurmur;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.unit.DataSize;
import reactor.core.publisher.Mono;

/** Tests the auto-configured beans in an application that uses the starter. */
class MurmurAutoConfigurationTest {

    private static @Nullable EmbeddedMurmur murmur;

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(MurmurAutoConfiguration.class, CacheAutoConfiguration.class))
            .withUserConfiguration(Application.class);

    @BeforeAll
    static void start() {
        murmur = EmbeddedMurmur.start();
        // Configured caches are created asynchronously, so create this one now to avoid early misses.
        try (MurmurClient client = MurmurClient.builder().seed(murmur.address()).build()) {
            client.createCache("people", CacheOptions.defaults());
        }
    }

    @AfterAll
    static void stop() {
        if (murmur != null) {
            murmur.close();
        }
    }

    private ApplicationContextRunner connected(String... properties) {
        return runner.withPropertyValues("spring.murmur.seeds=" + (murmur == null ? "" : murmur.address()))
                .withPropertyValues("spring.murmur.timeout=10s", "spring.murmur.health-timeout=10s")
                .withPropertyValues(properties);
    }

    record Person(String name) {}

    /** A service with cached methods. */
    static class People {
        private final AtomicInteger calls = new AtomicInteger();

        @Cacheable(cacheNames = "people", key = "'mono-' + #id", sync = true)
        public Mono<Person> findLater(int id) {
            return Mono.fromSupplier(() -> new Person("person " + calls.incrementAndGet()));
        }

        /** Returns the invocation count. Tests cannot read the field through Spring's proxy. */
        public int calls() {
            return calls.get();
        }

        @Cacheable(cacheNames = "people", sync = true)
        public Person find(long id) {
            return new Person("person " + id + ", call " + calls.incrementAndGet());
        }

        @Cacheable("nobody")
        public @Nullable Person findNobody(long id) {
            calls.incrementAndGet();
            return null;
        }

        @CacheEvict("people")
        public void change(long id) {}

        @CacheEvict(cacheNames = "people", allEntries = true)
        public void changeAll() {}

        @Cacheable(cacheNames = "people", sync = true)
        public Person fail(long id) {
            throw new IllegalStateException("the database is down");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableCaching
    @AutoConfigurationPackage
    static class Application {
        @Bean
        People people() {
            return new People();
        }
    }

    @Test
    void cachesResultUntilEvicted() {
        connected().run(context -> {
            assertThat(context).hasSingleBean(MurmurCacheManager.class);
            People people = context.getBean(People.class);
            people.changeAll();

            assertThat(people.find(1).name()).isEqualTo("person 1, call 1");
            assertThat(people.find(1).name()).isEqualTo("person 1, call 1");
            people.change(1);
            assertThat(people.find(1).name()).isEqualTo("person 1, call 2");
            people.changeAll();
            assertThat(people.find(1).name()).isEqualTo("person 1, call 3");
        });
    }

    @Test
    void cachesNullResult() {
        connected().run(context -> {
            People people = context.getBean(People.class);

            assertThat(people.findNobody(1)).isNull();
            assertThat(people.findNobody(1)).isNull();
            assertThat(people.calls()).isEqualTo(1);
        });
    }

    @Test
    void propagatesMethodException() {
        connected()
                .run(context -> assertThatThrownBy(
                                () -> context.getBean(People.class).fail(3))
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessage("the database is down"));
    }

    @Test
    void storesSimpleKeysAsText() {
        connected().run(context -> {
            context.getBean(People.class).find(7);
            assertThat(context.getBean(MurmurClient.class)
                            .cache("people", Codec.string(), Codec.bytes())
                            .get("7"))
                    .isPresent();
        });
    }

    @Test
    void applicationRunsWhileClusterIsDown() {
        runner.withPropertyValues("spring.murmur.seeds=127.0.0.1:1", "spring.murmur.timeout=100ms")
                .run(context -> {
                    People people = context.getBean(People.class);

                    assertThat(people.find(1).name()).isEqualTo("person 1, call 1");
                    assertThat(people.find(1).name()).isEqualTo("person 1, call 2");
                    assertThatThrownBy(() -> people.change(1)).isInstanceOf(io.murmur.client.MurmurException.class);
                    assertThatThrownBy(people::changeAll).isInstanceOf(io.murmur.client.MurmurException.class);
                    assertThat(people.findNobody(1)).isNull();
                    assertThat(context.getBean(HealthIndicator.class).health())
                            .extracting(Health::getStatus)
                            .isEqualTo(Status.UP);
                });
    }

    @Test
    void failModeThrowsWhileClusterIsDown() {
        runner.withPropertyValues(
                        "spring.murmur.seeds=127.0.0.1:1",
                        "spring.murmur.timeout=100ms",
                        "spring.murmur.on-failure=fail")
                .run(context -> {
                    assertThatThrownBy(() -> context.getBean(People.class).find(1))
                            .isInstanceOf(io.murmur.client.MurmurException.class);
                    assertThat(context.getBean(HealthIndicator.class).health())
                            .extracting(Health::getStatus)
                            .isEqualTo(Status.DOWN);
                });
    }

    @Test
    void configuresTheCacheInTheCluster() {
        connected(
                        "spring.murmur.caches.stock.eviction=none",
                        "spring.murmur.caches.stock.read-leases=false",
                        "spring.murmur.caches.stock.default-ttl=1h")
                .run(context -> {
                    context.getBean(MurmurCacheManager.class).getCache("stock");

                    CacheDescription stock = context.getBean(MurmurClient.class)
                            .describeCache("stock")
                            .orElseThrow();
                    assertThat(stock.eviction()).isEmpty();
                    assertThat(stock.ttl()).hasValue(Duration.ofHours(1));
                });
        connected("spring.murmur.defaults.eviction=never")
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("use none, lfu"));
    }

    @Test
    void usesNearCacheWhenConfigured() {
        connected("spring.murmur.caches.people.near-bytes=1000000", "spring.murmur.caches.people.near-staleness=1m")
                .withBean(SimpleMeterRegistry.class)
                .run(context -> {
                    People people = context.getBean(People.class);
                    people.changeAll();
                    Person first = people.find(1);

                    assertThat(people.find(1)).isEqualTo(first);
                    SimpleMeterRegistry registry = new SimpleMeterRegistry();
                    context.getBean(CacheMeters.class).bindTo(registry);
                    assertThat(people.find(1)).isEqualTo(first);
                    assertThat(registry.get("murmur.near.gets")
                                    .tags("cache", "people", "result", "hit")
                                    .functionCounter()
                                    .count())
                            .isPositive();
                    people.change(1);
                    assertThat(people.find(1)).isNotEqualTo(first);
                });
    }

    @Test
    void servesStaleValueWhileRevalidating() {
        connected(
                        "spring.murmur.caches.people.time-to-live=50ms",
                        "spring.murmur.caches.people.stale-while-revalidate=10m")
                .run(context -> {
                    People people = context.getBean(People.class);
                    people.changeAll();
                    Person first = people.find(1);

                    long end = System.nanoTime() + 20_000_000_000L;
                    Person latest = first;
                    while (latest.equals(first)) {
                        assertThat(System.nanoTime() - end)
                                .as("nanoseconds past the deadline")
                                .isNegative();
                        latest = people.find(1);
                    }
                    assertThat(latest.name()).startsWith("person 1, call ");
                });
    }

    @Test
    void rejectsJitterWithoutTtl() {
        connected("spring.murmur.caches.people.jitter=0.1")
                .run(context -> assertThatThrownBy(
                                () -> context.getBean(People.class).find(1))
                        .hasStackTraceContaining("need spring.murmur.caches.people.time-to-live"));
    }

    @Test
    void cachesMonoResult() {
        connected().run(context -> {
            People people = context.getBean(People.class);
            Person first = people.findLater(1).block();

            assertThat(people.findLater(1).block()).isNotNull().isEqualTo(first);
            assertThat(people.calls()).isOne();
        });
    }

    @Test
    void recordsOpenTelemetrySpans() {
        InMemorySpanExporter spans = InMemorySpanExporter.create();
        OpenTelemetry telemetry = OpenTelemetrySdk.builder()
                .setTracerProvider(SdkTracerProvider.builder()
                        .addSpanProcessor(SimpleSpanProcessor.create(spans))
                        .build())
                .build();
        connected().withBean(OpenTelemetry.class, () -> telemetry).run(context -> {
            // A span may end just after its operation returns, but always before the next operation completes.
            context.getBean(People.class).find(1);
            context.getBean(People.class).find(1);

            assertThat(spans.getFinishedSpanItems())
                    .extracting(SpanData::getName)
                    .contains("get people");
        });
    }

    @Test
    void recordsCacheMetrics() {
        connected().withBean(SimpleMeterRegistry.class).run(context -> {
            SimpleMeterRegistry registry = context.getBean(SimpleMeterRegistry.class);
            context.getBean(CacheMeters.class).bindTo(registry);
            People people = context.getBean(People.class);
            people.changeAll();
            people.find(1);
            people.find(1);

            assertThat(registry.get("cache.gets")
                            .tags("cache", "people", "result", "hit")
                            .functionCounter()
                            .count())
                    .isEqualTo(1);
            assertThat(registry.get("cache.gets")
                            .tags("cache", "people", "result", "miss")
                            .functionCounter()
                            .count())
                    .isEqualTo(1);
            assertThat(registry.get("murmur.client.requests")
                            .tags("operation", "get")
                            .timer()
                            .count())
                    .isPositive();
            assertThat(registry.get("murmur.client.connected.nodes").gauge().value())
                    .isEqualTo(1);
        });
    }

    @Test
    void cacheInheritsDefaultSettings() {
        connected("spring.murmur.defaults.time-to-live=10m", "spring.murmur.caches.people.near-bytes=1000000")
                .run(context -> {
                    context.getBean(People.class).find(14);

                    assertThat(context.getBean(MurmurClient.class)
                                    .cache("people", Codec.string(), Codec.bytes())
                                    .read("14")
                                    .expiresAt())
                            .isPresent();
                });
    }

    @Test
    void healthIsDownWithoutQuorum() throws IOException {
        List<String> ports = List.of(Nodes.freePort(), Nodes.freePort());
        String seeds = "127.0.0.1:" + ports.get(0) + ",127.0.0.1:" + ports.get(1);
        List<CompletableFuture<EmbeddedMurmur>> nodes = ports.stream()
                .map(port -> CompletableFuture.supplyAsync(
                        () -> EmbeddedMurmur.start(Map.of("name", "n" + port, "port", port, "seeds", seeds)),
                        task -> new Thread(task).start()))
                .toList();
        EmbeddedMurmur survivor = nodes.get(0).join();
        try (survivor) {
            nodes.get(1).join().close();

            runner.withPropertyValues("spring.murmur.seeds=" + seeds, "spring.murmur.on-failure=fail")
                    .run(context -> {
                        Nodes.await(() -> context.getBean(MurmurClient.class).connectedNodeCount() == 1);

                        assertThat(context.getBean(HealthIndicator.class).health())
                                .extracting(Health::getStatus)
                                .isEqualTo(Status.DOWN);
                    });
        }
    }

    @Test
    void healthIsUpWhenClusterResponds() {
        connected("spring.murmur.on-failure=fail").run(context -> {
            context.getBean(People.class).find(1);

            assertThat(context.getBean(HealthIndicator.class).health())
                    .extracting(Health::getStatus)
                    .isEqualTo(Status.UP);
        });
    }

    @Test
    void healthIsUpWhenProbedCacheIsMissing() {
        connected("spring.murmur.on-failure=fail").run(context -> {
            HealthIndicator indicator = context.getBean(HealthIndicator.class);
            context.getBean(MurmurCacheManager.class).getCache("dropped");
            assertThat(requireNonNull(indicator.health()).getDetails()).containsEntry("cluster", "available");

            context.getBean(MurmurClient.class).dropCache("dropped");

            Health health = requireNonNull(indicator.health());
            assertThat(health.getDetails()).containsEntry("cluster", "connected");
            assertThat(health.getStatus()).isEqualTo(Status.UP);
        });
    }

    @Test
    void backsOffWhenDisabledOrCacheTypeDiffers() {
        connected("spring.cache.type=none")
                .run(context -> assertThat(context).doesNotHaveBean(MurmurCacheManager.class));
        connected("spring.murmur.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(MurmurClient.class));
    }

    @Test
    void backsOffForCustomCacheManager() {
        connected()
                .withBean(CacheManager.class, ConcurrentMapCacheManager::new)
                .run(context -> assertThat(context).doesNotHaveBean(MurmurCacheManager.class));
    }

    private static Cache cache(ApplicationContext context, String name) {
        return context.getBean(MurmurCacheManager.class).getCache(name);
    }

    private static io.murmur.client.Cache<String, String> stored(ApplicationContext context, String name) {
        return context.getBean(MurmurClient.class).cache(name, Codec.string(), Codec.string());
    }

    @Test
    void valueOfChangedClassIsALoggedMiss() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.murmur.client");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            connected().run(context -> {
                String outdated = "{\"@type\":\"" + Person.class.getName() + "#0\",\"name\":\"outdated\"}";
                stored(context, "people").putAll(Map.of("20", outdated, "21", outdated));

                assertThat(cache(context, "people").get(20)).isNull();
                assertThat(context.getBean(People.class).find(21).name()).isEqualTo("person 21, call 1");
                assertThat(stored(context, "people").get("21").orElseThrow())
                        .endsWith("\"name\":\"person 21, call 1\"}");
            });
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list).anyMatch(line -> line.getFormattedMessage().contains("Person have changed"));
    }

    @Test
    void libraryClassMustBeAllowed() {
        DataSize value = DataSize.ofBytes(1);
        connected().run(context -> {
            Cache cache = cache(context, "people");

            assertThatThrownBy(() -> cache.put("size", value)).hasMessageContaining("spring.murmur.allowed-types");
            assertThatThrownBy(() -> cache.putIfAbsent("size", value))
                    .hasMessageContaining("spring.murmur.allowed-types");
            assertThatThrownBy(() -> cache.get("size", () -> value))
                    .hasStackTraceContaining("spring.murmur.allowed-types");
        });
        connected("spring.murmur.allowed-types=org.springframework.util").run(context -> {
            cache(context, "people").put("size", List.of(value, new Person("Ada")));

            assertThat(cache(context, "people").get("size", Object.class)).isEqualTo(List.of(value, new Person("Ada")));
        });
    }

    @Test
    void selectsSerializerPerCache() {
        connected("spring.murmur.defaults.serializer=java", "spring.murmur.caches.people.serializer=plainText")
                .withBean("plainText", Codec.class, Codec::string)
                .run(context -> {
                    cache(context, "default").put("format", 1L);
                    cache(context, "people").put("format", "null");
                    cache(context, "people").put("nothing", null);

                    assertThat(stored(context, "default").get("format").orElseThrow())
                            .contains("java.lang.Number");
                    assertThat(stored(context, "people").get("format")).contains("null");
                    assertThat(cache(context, "people").get("format", String.class))
                            .isEqualTo("null");
                    assertThat(requireNonNull(cache(context, "people").get("nothing"))
                                    .get())
                            .isNull();
                });
    }

    @Test
    void appliesSizeLimitsToNewAndExistingCaches() {
        for (long megabytes : List.of(64L, 32L)) {
            connected("spring.murmur.defaults.max-bytes=" + megabytes + "MB", "spring.murmur.defaults.max-entries=5000")
                    .run(context -> {
                        cache(context, "bounded");

                        var description = context.getBean(MurmurClient.class)
                                .describeCache("bounded")
                                .orElseThrow();
                        assertThat(description.maxBytes()).hasValue(megabytes << 20);
                        assertThat(description.maxEntries()).hasValue(5000);
                    });
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "typo=1",
                "defaults.typo=1",
                "caches.people.typo=1",
                "defaults.serializer=typo",
                "defaults.read-consistency=typo"
            })
    void reportsMisspeltProperty(String property) {
        connected("spring.murmur." + property)
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("typo"));
    }

    @Test
    void ignoresUnknownEnvironmentVariables() {
        Map<String, Object> variables = Map.of(
                "MURMUR_PORT",
                "tcp://10.0.0.1:7101",
                "SPRING_MURMUR_PORT",
                "tcp://10.0.0.1:7101",
                "SPRING_MURMUR_ZONE",
                "b");
        connected("spring.murmur.enabled=true")
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)))
                .run(context -> assertThat(
                                context.getBean(MurmurProperties.class).getZone())
                        .isEqualTo("b"));
    }

    @Test
    void doesNotIgnorePasswordWithoutUser() {
        connected("spring.murmur.password=secret")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("requires TLS"));
    }

    @Test
    void customizerOverridesProperties() {
        runner.withPropertyValues("spring.murmur.seeds=127.0.0.1:1", "spring.murmur.timeout=1ms")
                .withBean(
                        MurmurClientBuilderCustomizer.class,
                        () -> builder ->
                                builder.seed(requireNonNull(murmur).address()).requestTimeout(Duration.ofSeconds(10)))
                .run(context ->
                        assertThat(stored(context, "default").get("absent")).isEmpty());
    }

    @Test
    void clearDeletesOnlyKeysWithThePrefix() {
        connected(
                        "spring.murmur.defaults.key-prefix=v1",
                        "spring.murmur.defaults.near-bytes=1MB",
                        "spring.murmur.defaults.near-staleness=10m",
                        "spring.murmur.defaults.write-consistency=any",
                        "spring.murmur.on-failure=fail")
                .run(context -> {
                    Cache cache = cache(context, "prefixed");
                    var stored = stored(context, "prefixed");
                    stored.put("v10:1", "another application");
                    cache.put(1, "one");
                    cache.put(new Person("Ada"), "composite");
                    assertThat(stored.get("v1:1")).contains("\"one\"");

                    cache.get("loading", () -> {
                        cache.clear();
                        return "loaded before the clear";
                    });

                    assertThat(cache.get(1)).isNull();
                    assertThat(cache.get("loading")).isNull();
                    assertThat(stored.keys()).containsExactly("v10:1");
                });
    }

    /** The single node cannot satisfy these levels, so the errors show which level each request used. */
    @Test
    void appliesConsistencyLevels() {
        connected(
                        "spring.murmur.defaults.read-consistency=two",
                        "spring.murmur.caches.people.write-consistency=three",
                        "spring.murmur.caches.default.read-consistency=local-one",
                        "spring.murmur.on-failure=fail")
                .run(context -> {
                    Cache people = cache(context, "people");

                    assertThatThrownBy(() -> people.get(1)).hasMessageContaining("TWO");
                    assertThatThrownBy(() -> people.put(1, "one")).hasMessageContaining("THREE");
                    assertThatThrownBy(() -> people.evict(1)).hasMessageContaining("THREE");
                    assertThat(cache(context, "default").get("absent")).isNull();
                });
    }
}
