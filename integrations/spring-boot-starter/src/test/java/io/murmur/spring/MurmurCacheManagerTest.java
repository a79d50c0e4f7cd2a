package io.murmur.spring;

import static io.murmur.spring.Nodes.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.unit.DataSize;

/** Tests the cache operations that plain {@code @Cacheable} methods do not use, and recovery from failures. */
@Timeout(90)
class MurmurCacheManagerTest {

    private static final EmbeddedMurmur MURMUR = EmbeddedMurmur.start(Map.of("limits.max-key-bytes", "100"));

    private final Queue<String> calls = new ConcurrentLinkedQueue<>();
    private volatile Runnable beforeWrite = () -> {};

    private final MurmurClient client = MurmurClient.builder()
            .seed(MURMUR.address())
            .observer((operation, cache) -> {
                calls.add(operation);
                if (operation.startsWith("put")) {
                    beforeWrite.run();
                }
                return failure -> {};
            })
            .build();
    private final MurmurProperties settings = properties();
    private final MurmurCacheManager caches = new MurmurCacheManager(client, settings);

    private static MurmurProperties properties() {
        MurmurProperties.CacheProperties near = new MurmurProperties.CacheProperties();
        near.setNearBytes(DataSize.ofMegabytes(1));
        near.setNearStaleness(Duration.ofMinutes(10));
        MurmurProperties properties = new MurmurProperties();
        properties.setTimeout(Duration.ofSeconds(10));
        properties.setCaches(Map.of("default", near));
        return properties;
    }

    @AfterEach
    void close() {
        caches.destroy();
        client.close();
    }

    @AfterAll
    static void stop() {
        MURMUR.close();
    }

    private Cache near() {
        return caches.getCache("default");
    }

    @Test
    void asyncLoaderRunsOnManagerThread() throws InterruptedException {
        Queue<Thread> threads = new ConcurrentLinkedQueue<>();

        CompletableFuture<String> loaded = near().retrieve("future", () -> {
            threads.add(Thread.currentThread());
            // This future completes on the client's event loop, which must not block.
            return client.cache("default", Codec.string(), Codec.string())
                    .async()
                    .get("any")
                    .thenApply(value -> "loaded");
        });

        assertThat(loaded.join()).isEqualTo("loaded");
        assertThat(threads).extracting(Thread::getName).containsExactly("murmur-spring");
        caches.destroy();
        assertThat(threads.element().join(Duration.ofSeconds(20))).isTrue();
    }

    @Test
    void transactionAwareCacheChangesOnlyAfterTheCommit() {
        settings.setTransactionAware(true);
        near().put("order", "old");
        TransactionSynchronizationManager.initSynchronization();
        try {
            near().put("order", "new");
            assertThat(near().get("order", String.class)).isEqualTo("old");

            TransactionSynchronizationUtils.triggerAfterCommit();
            assertThat(near().get("order", String.class)).isEqualTo("new");
        } finally {
            TransactionSynchronizationManager.clearSynchronization();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transactionAwareCacheKeepsAPutThatFollowsAnEviction(boolean clearsAll) {
        settings.setTransactionAware(true);
        TransactionSynchronizationManager.initSynchronization();
        try {
            if (clearsAll) {
                near().clear();
            } else {
                near().evict("refilled");
            }
            near().put("refilled", "new");

            TransactionSynchronizationUtils.triggerBeforeCompletion();
            TransactionSynchronizationUtils.triggerAfterCommit();
            TransactionSynchronizationUtils.triggerAfterCompletion(TransactionSynchronization.STATUS_COMMITTED);
        } finally {
            TransactionSynchronizationManager.clearSynchronization();
        }

        assertThat(near().get("refilled", String.class)).isEqualTo("new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transactionLeavesOnlyCommittedValues(boolean isCommitted) {
        near().clear();
        TransactionSynchronizationManager.initSynchronization();
        List<TransactionSynchronization> callbacks;
        try {
            near().put("put", "new");
            near().putIfAbsent("added", "new");
            near().get("loaded", () -> "new");
            near().evict("evicted");
            assertThat(near().get("put", String.class)).isEqualTo("new");
            TransactionSynchronizationUtils.triggerBeforeCompletion();
            callbacks = TransactionSynchronizationManager.getSynchronizations();
        } finally {
            TransactionSynchronizationManager.clearSynchronization();
        }
        near().put("evicted", "read by another thread before the commit");

        TransactionSynchronizationUtils.invokeAfterCompletion(
                callbacks,
                isCommitted
                        ? TransactionSynchronization.STATUS_COMMITTED
                        : TransactionSynchronization.STATUS_ROLLED_BACK);

        assertThat(Stream.of("put", "added", "loaded").map(key -> near().get(key, String.class)))
                .containsOnly(isCommitted ? "new" : null);
        assertThat(near().get("evicted")).isNull();
    }

    @Test
    void nearCacheHitCompletesSynchronously() {
        near().put("held", "value");
        caches.destroy();

        assertThat(requireNonNull(near().retrieve("held")).getNow(null))
                .isInstanceOfSatisfying(
                        ValueWrapper.class, found -> assertThat(found.get()).isEqualTo("value"));
        assertThat(near().retrieve("held", CompletableFuture<String>::new).getNow("not yet"))
                .isEqualTo("value");
    }

    @Test
    void runsOnCallingThreadAfterManagerIsDestroyed() {
        Queue<Thread> threads = new ConcurrentLinkedQueue<>();
        caches.destroy();

        CompletableFuture<String> loaded = near().retrieve("late", () -> {
            threads.add(Thread.currentThread());
            return CompletableFuture.completedFuture("loaded");
        });

        assertThat(loaded.getNow("not yet")).isEqualTo("loaded");
        assertThat(threads).containsExactly(Thread.currentThread());
        CompletableFuture<?> missed = requireNonNull(near().retrieve("never stored"));
        assertThat(missed.isDone()).isTrue();
        assertThat(missed.join()).isNull();
    }

    @Test
    void retrieveReportsMissAndLoaderFailure() {
        IOException failure = new IOException("the database is down");

        assertThat(requireNonNull(near().retrieve("missing")).join()).isNull();
        assertThatThrownBy(near().retrieve("failing", () -> CompletableFuture.failedFuture(failure))::join)
                .cause()
                .isSameAs(failure);
    }

    @Test
    void putIfAbsentPreservesConcurrentWrite() {
        io.murmur.client.Cache<String, Object> other =
                client.cache("default", Codec.string(), Codec.json(Object.class));
        beforeWrite = () -> {
            beforeWrite = () -> {};
            other.put("contested", "theirs");
        };

        assertThat(near().putIfAbsent("contested", "ours"))
                .extracting(ValueWrapper::get)
                .isEqualTo("theirs");
        assertThat(other.get("contested")).contains("theirs");
    }

    @Test
    void putIfAbsentIsVisibleImmediately() {
        assertThat(near().get("free")).isNull();

        assertThat(near().putIfAbsent("free", "ours")).isNull();

        assertThat(near().get("free", String.class)).isEqualTo("ours");
    }

    @Test
    void everyFirstCallerWaitsForCreation() throws Exception {
        CompletableFuture<Void> mayCreate = new CompletableFuture<>();
        MurmurClient delayed = (MurmurClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MurmurClient.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("createCacheIfAbsent")) {
                        mayCreate.join();
                    }
                    return method.invoke(client, arguments);
                });
        MurmurProperties properties = new MurmurProperties();
        properties.setTimeout(Duration.ofMinutes(1));
        properties.setCaches(Map.of("listed", new MurmurProperties.CacheProperties()));
        MurmurCacheManager manager = new MurmurCacheManager(delayed, properties);
        List<FutureTask<Boolean>> callers = new ArrayList<>();
        try {
            for (String name : List.of("listed", "unlisted", "unlisted")) {
                FutureTask<Boolean> caller = new FutureTask<>(() -> {
                    manager.getCache(name);
                    return mayCreate.isDone() && client.describeCache(name).isPresent();
                });
                callers.add(caller);
                Thread thread = Thread.ofPlatform().daemon().start(caller);
                await(() -> caller.isDone() || thread.getState() == Thread.State.WAITING);
            }
            mayCreate.complete(null);

            for (FutureTask<Boolean> caller : callers) {
                assertThat(caller.get()).isTrue();
            }
        } finally {
            manager.destroy();
        }
    }

    @Test
    void recreatesDroppedCache() {
        Cache cache = caches.getCache("dropped");
        client.dropCache("dropped");

        await(() -> cache.get("k") == null && client.describeCache("dropped").isPresent());
    }

    @Test
    void createsCachesOnceClusterIsReachable() throws IOException {
        String port = Nodes.freePort();
        String address = "127.0.0.1:" + port;
        MurmurProperties properties = properties();
        properties.setCaches(Map.of("configured", new MurmurProperties.CacheProperties()));
        properties.setTimeout(Duration.ofMillis(100));
        try (MurmurClient early =
                MurmurClient.builder().seed(address).connectInBackground().build()) {
            MurmurCacheManager manager = new MurmurCacheManager(early, properties);
            manager.getCache("named");

            EmbeddedMurmur node = EmbeddedMurmur.start(Map.of("port", port, "seeds", address));
            try (MurmurClient other = MurmurClient.builder().seed(address).build()) {
                await(() -> other.describeCache("configured").isPresent());
                await(() -> other.describeCache("named").isPresent());
            } finally {
                manager.destroy();
                node.close();
            }
        }
    }

    @Test
    void logsRejectedWriteOnceAndAbandonsIt() {
        String tooLong = "k".repeat(101);
        Logger logger = (Logger) LoggerFactory.getLogger(SpringCache.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            assertThatThrownBy(() -> near().put(tooLong, "value")).isInstanceOf(InvalidRequestException.class);

            // A key with a pending eviction is not read from the cluster.
            await(() -> near().get(tooLong) == null && calls.contains("get"));
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list).extracting(ILoggingEvent::getLevel).containsOnlyOnce(Level.WARN);
    }

    @Test
    void retriesEvictionsAfterOutageAndClearsOnlyOverflowedCache(@TempDir Path data) throws IOException {
        String port = Nodes.freePort();
        String address = "127.0.0.1:" + port;
        Map<String, String> settings = Map.of("port", port, "seeds", address, "data", data.toString());
        EmbeddedMurmur node = EmbeddedMurmur.start(settings);
        try (MurmurClient patient = MurmurClient.builder().seed(address).build()) {
            List<io.murmur.client.Cache<String, Object>> stored =
                    List.of(filled(patient, "busy"), filled(patient, "quiet"));
            MurmurProperties brief = properties();
            brief.setTimeout(Duration.ofMillis(300));
            MurmurCacheManager manager = new MurmurCacheManager(patient, brief);
            Cache busy = manager.getCache("busy");
            Cache quiet = manager.getCache("quiet");
            node.close();

            IntStream.rangeClosed(0, 10_000).forEach(key -> assertThrows(MurmurException.class, () -> busy.evict(key)));
            assertThrows(MurmurException.class, () -> quiet.put("changed", "new"));
            assertThat(quiet.get("missed")).isNull();
            quiet.put("missed", "as @Cacheable does");
            node = EmbeddedMurmur.start(settings);

            await(() -> stored.stream().allMatch(cache -> cache.get("changed").isEmpty()));
            assertThat(stored.get(1).get("other")).contains("former");
            await(() -> quiet.get("other") != null);
            manager.destroy();
        } finally {
            node.close();
        }
    }

    private io.murmur.client.Cache<String, Object> filled(MurmurClient by, String name) {
        by.createCache(name, CacheOptions.defaults());
        io.murmur.client.Cache<String, Object> cache = by.cache(name, Codec.string(), Codec.json(Object.class));
        cache.putAll(Map.of("changed", "former", "other", "former"));
        return cache;
    }
}
