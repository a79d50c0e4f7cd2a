package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.LoadingCache;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RateLimiter;
import io.murmur.client.SortedSetView;
import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Murmur's Java client, with its default settings except for a longer timeout. */
final class MurmurJavaClient implements JavaClient {
    static final long NEAR_BYTES = 256 << 20;

    private final MurmurClient client;
    private final Map<String, Cache<String, String>> caches = new ConcurrentHashMap<>();

    MurmurJavaClient(Endpoints endpoints) {
        client = ClusterOptions.connect(endpoints.seeds());
    }

    /** Returns a cache, and creates it if necessary. */
    Cache<String, String> cache(String name) {
        return caches.computeIfAbsent(name, _ -> {
            client.createCacheIfAbsent(name, CacheOptions.defaults());
            return client.cache(name, Codec.string(), Codec.string());
        });
    }

    @Override
    public Entries entries(String name) {
        Cache<String, String> cache = cache(name);
        return new Entries() {
            @Override
            public CompletionStage<?> put(String key, String value) {
                return cache.async().put(key, value);
            }

            @Override
            public CompletionStage<String> get(String key) {
                return cache.async().get(key).thenApply(value -> value.orElse(""));
            }

            @Override
            public void putAll(Map<String, String> entries) {
                cache.putAll(entries);
            }

            @Override
            public Map<String, String> getAll(Set<String> keys) {
                return succeeded(cache.getAll(keys));
            }

            @Override
            public boolean compareAndSet(String key, String expected, String value) {
                return cache.compareAndSet(key, expected, value).applied();
            }

            @Override
            public void increment(String key) {
                cache.increment(key, 1);
            }

            @Override
            public Iterable<String> keys() {
                return cache.keys();
            }
        };
    }

    private static <T> Map<String, T> succeeded(BatchResult<String, T> result) {
        Verify.verify(result.failed().isEmpty(), "a batch has failed: %s", result.failed());
        return result.succeeded();
    }

    @Override
    public Entries boundedEntries(String cache, int maxEntries) {
        client.createCache(cache, CacheOptions.defaults().maxEntries(maxEntries));
        return entries(cache);
    }

    @Override
    public Near near(String cache) {
        NearCache<String, String> near = cache(cache).near(NEAR_BYTES, Duration.ofSeconds(1));
        return new Near() {
            @Override
            public @Nullable String get(String key) {
                return near.get(key).orElse(null);
            }

            @Override
            public void put(String key, String value) {
                near.put(key, value);
            }
        };
    }

    @Override
    public UnaryOperator<String> loading(String cache, UnaryOperator<String> loader) {
        LoadingCache<String, String> loading = cache(cache).loading(key -> Optional.of(loader.apply(key)));
        return key -> loading.get(key).orElseThrow();
    }

    @Override
    public Map<String, String> map(String name) {
        return cache("default").mapView(name, Codec.string(), Codec.string()).asMap();
    }

    @Override
    public Set<String> set(String name) {
        return cache("default").setView(name, Codec.string()).asSet();
    }

    @Override
    public Queue<String> list(String name) {
        return cache("default").listView(name, Codec.string()).asDeque();
    }

    @Override
    public Scores scores(String name) {
        SortedSetView<String> view = cache("default").sortedSetView(name, Codec.string());
        return new Scores() {
            @Override
            public void addAll(Map<String, Double> scores) {
                view.addAll(scores);
            }

            @Override
            public void increment(String member, double delta) {
                view.increment(member, delta);
            }

            @Override
            public double score(String member) {
                return view.score(member).orElseThrow();
            }
        };
    }

    @Override
    public WorkQueue queue(String name) {
        QueueView<String> queue = cache("default").queueView(name, Codec.string(), Duration.ofMinutes(5));
        return new WorkQueue() {
            @Override
            public void send(String body) {
                queue.send(body);
            }

            @Override
            public @Nullable String process() throws InterruptedException {
                Optional<QueueMessage<String>> message = queue.receive(Duration.ZERO);
                message.ifPresent(received -> Verify.verify(queue.acknowledge(received)));
                return message.map(QueueMessage::body).orElse(null);
            }
        };
    }

    @Override
    public void incrementAll(String name, List<String> keys) {
        Cache<String, String> cache = cache(name);
        client.transaction(tx -> {
            Map<String, String> counters = tx.getAll(cache, keys);
            keys.forEach(key -> tx.put(cache, key, JavaClient.incremented(counters.get(key))));
        });
    }

    @Override
    public Consumer<String> publisher(String topic) {
        return client.topic(topic, Codec.string())::publish;
    }

    @Override
    public Closeable subscribe(String topic, Consumer<String> listener) {
        return client.topic(topic, Codec.string()).subscribe((_, message) -> listener.accept(message))::close;
    }

    @Override
    public Closeable follow(String cache, Consumer<String> listener) {
        // Without a snapshot, the feed could miss the writes of its first second.
        ChangeFeed<String, String> feed = cache(cache).changesAfter(ChangeFeed.START);
        AtomicBoolean isOpen = new AtomicBoolean(true);
        CompletableFuture<Void> consumer = CompletableFuture.runAsync(
                () -> {
                    try (feed) {
                        while (isOpen.get()) {
                            for (ChangeEvent<String, String> change : feed.poll(Duration.ofMillis(50))) {
                                if (change instanceof ChangeEvent.Put<String, String> put) {
                                    listener.accept(put.value());
                                }
                            }
                        }
                    }
                },
                Thread.ofPlatform().daemon()::start);
        return () -> {
            isOpen.set(false);
            consumer.join();
        };
    }

    @Override
    public Guard lock(String name) {
        return Guard.of(client.lock(name));
    }

    @Override
    public Guard readLock(String name) {
        return Guard.of(client.readWriteLock(name).readLock());
    }

    @Override
    public Guard semaphore(String name, int permits) {
        LeasedSemaphore semaphore = client.semaphore(name, permits);
        return section -> {
            try (var _ = semaphore.acquire()) {
                section.run();
            }
        };
    }

    @Override
    public BooleanSupplier rateLimiter(String name, int permits, Duration period) {
        RateLimiter limiter = client.rateLimiter(name, permits, period);
        return limiter::tryAcquire;
    }

    @Override
    public void close() {
        client.close();
    }
}
