package io.murmur.benchmarks.loads;

import com.google.common.base.Strings;
import com.google.common.base.Verify;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.redisson.Redisson;
import org.redisson.api.RLocalCachedMap;
import org.redisson.api.RMap;
import org.redisson.api.RMapCache;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RScoredSortedSet;
import org.redisson.api.RStream;
import org.redisson.api.RTopic;
import org.redisson.api.RTransaction;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.api.TransactionOptions;
import org.redisson.api.map.MapLoader;
import org.redisson.api.options.LocalCachedMapOptions;
import org.redisson.api.options.MapOptions;
import org.redisson.api.stream.StreamAddArgs;
import org.redisson.api.stream.StreamCreateGroupArgs;
import org.redisson.api.stream.StreamReadGroupArgs;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/** Redisson, as the Java client of Valkey. A cache is an {@code RMap}. */
final class RedissonJavaClient implements JavaClient {
    private static final StringCodec TEXT = StringCodec.INSTANCE;
    private static final String GROUP = "workers";
    private static final String BODY = "body";

    private final RedissonClient client;

    RedissonJavaClient(Endpoints endpoints) {
        Config config = new Config();
        config.useSingleServer()
                .setAddress("redis://" + endpoints.seeds().getFirst())
                .setTimeout(10_000);
        client = Redisson.create(config);
    }

    @Override
    public Entries entries(String cache) {
        return entriesOf(client.getMap(cache, TEXT));
    }

    @Override
    public Entries boundedEntries(String cache, int maxEntries) {
        RMapCache<String, String> map = client.getMapCache(cache, TEXT);
        map.setMaxSize(maxEntries);
        return entriesOf(map);
    }

    private Entries entriesOf(RMap<String, String> map) {
        RMap<String, Long> counters = client.getMap(map.getName(), TEXT);
        return new Entries() {
            @Override
            public CompletionStage<?> put(String key, String value) {
                return map.fastPutAsync(key, value);
            }

            @Override
            public CompletionStage<String> get(String key) {
                return map.getAsync(key).thenApply(Strings::nullToEmpty);
            }

            @Override
            public void putAll(Map<String, String> entries) {
                map.putAll(entries);
            }

            @Override
            public Map<String, String> getAll(Set<String> keys) {
                return map.getAll(keys);
            }

            @Override
            public boolean compareAndSet(String key, String expected, String value) {
                return map.replace(key, expected, value);
            }

            @Override
            public void increment(String key) {
                counters.addAndGet(key, 1L);
            }

            @Override
            public Iterable<String> keys() {
                return map.keySet(1_000);
            }
        };
    }

    @Override
    public Near near(String cache) {
        RLocalCachedMap<String, String> map = client.getLocalCachedMap(
                LocalCachedMapOptions.<String, String>name(cache).codec(TEXT));
        return new Near() {
            @Override
            public @Nullable String get(String key) {
                return map.get(key);
            }

            @Override
            public void put(String key, String value) {
                map.fastPut(key, value);
            }
        };
    }

    @Override
    public ObjectMap objects(String cache) {
        RMap<Object, Object> map = cache.startsWith("near")
                ? client.getLocalCachedMap(LocalCachedMapOptions.name(cache))
                : client.getMap(cache);
        return new ObjectMap(map, map::fastPut, key -> map.fastRemove(key));
    }

    @Override
    public UnaryOperator<String> loading(String cache, UnaryOperator<String> loader) {
        MapLoader<String, String> source = new MapLoader<>() {
            @Override
            public String load(String key) {
                return loader.apply(key);
            }

            @Override
            public Iterable<String> loadAllKeys() {
                return List.of();
            }
        };
        RMap<String, String> map = client.getMap(
                MapOptions.<String, String>name(cache).loader(source).codec(TEXT));
        return key -> Objects.requireNonNull(map.get(key));
    }

    @Override
    public Map<String, String> map(String name) {
        return client.getMap(name, TEXT);
    }

    @Override
    public Set<String> set(String name) {
        return client.getSet(name, TEXT);
    }

    @Override
    public Queue<String> list(String name) {
        return client.getQueue(name, TEXT);
    }

    @Override
    public Scores scores(String name) {
        RScoredSortedSet<String> set = client.getScoredSortedSet(name, TEXT);
        return new Scores() {
            @Override
            public void addAll(Map<String, Double> scores) {
                set.addAll(scores);
            }

            @Override
            public void increment(String member, double delta) {
                set.addScore(member, delta);
            }

            @Override
            public double score(String member) {
                return set.getScore(member);
            }
        };
    }

    /**
     * Uses a stream, because {@code RReliableQueue} needs the commercial edition. An acknowledged message stays in the
     * stream, which spares Redisson the deletion that Murmur performs.
     */
    @Override
    public WorkQueue queue(String name) {
        RStream<String, String> stream = client.getStream(name, TEXT);
        stream.createGroup(StreamCreateGroupArgs.name(GROUP).makeStream());
        return new WorkQueue() {
            @Override
            public void send(String body) {
                stream.add(StreamAddArgs.entry(BODY, body));
            }

            @Override
            public @Nullable String process() {
                var messages = stream.readGroup(
                        GROUP, "worker", StreamReadGroupArgs.neverDelivered().count(1));
                if (messages == null || messages.isEmpty()) {
                    return null;
                }
                var message = Iterables.getOnlyElement(messages.entrySet());
                Verify.verify(stream.ack(GROUP, message.getKey()) == 1);
                return message.getValue().get(BODY);
            }
        };
    }

    /** Is only READ COMMITTED, so it could lose a concurrent update. */
    @Override
    public void incrementAll(String cache, List<String> keys) {
        RTransaction transaction = client.createTransaction(TransactionOptions.defaults());
        RMap<String, String> map = transaction.getMap(cache, TEXT);
        Map<String, String> counters = map.getAll(Set.copyOf(keys));
        map.putAll(Maps.toMap(keys, key -> JavaClient.incremented(counters.get(key))));
        transaction.commit();
    }

    @Override
    public Consumer<String> publisher(String topic) {
        return client.getTopic(topic, TEXT)::publish;
    }

    @Override
    public Closeable subscribe(String name, Consumer<String> listener) {
        RTopic topic = client.getTopic(name, TEXT);
        int id = topic.addListener(String.class, (_, message) -> listener.accept(message));
        return () -> topic.removeListener(id);
    }

    @Override
    public Guard lock(String name) {
        return Guard.of(client.getLock(name));
    }

    @Override
    public Guard readLock(String name) {
        return Guard.of(client.getReadWriteLock(name).readLock());
    }

    @Override
    public Guard semaphore(String name, int permits) {
        RPermitExpirableSemaphore semaphore = client.getPermitExpirableSemaphore(name);
        semaphore.trySetPermits(permits);
        return section -> {
            String permit = semaphore.acquire(30, TimeUnit.SECONDS);
            try {
                section.run();
            } finally {
                semaphore.release(permit);
            }
        };
    }

    @Override
    public BooleanSupplier rateLimiter(String name, int permits, Duration period) {
        RRateLimiter limiter = client.getRateLimiter(name);
        limiter.trySetRate(RateType.OVERALL, permits, period);
        return limiter::tryAcquire;
    }

    @Override
    public void close() {
        client.shutdown(0, 5, TimeUnit.SECONDS);
    }
}
