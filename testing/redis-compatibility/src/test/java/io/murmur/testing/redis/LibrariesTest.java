package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.BucketProxy;
import io.github.bucket4j.redis.jedis.Bucket4jJedis;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.support.caching.CacheAccessor;
import io.lettuce.core.support.caching.CacheFrontend;
import io.lettuce.core.support.caching.ClientSideCaching;
import io.murmur.fixtures.Await;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RBitSet;
import org.redisson.api.RBloomFilter;
import org.redisson.api.RLock;
import org.redisson.api.RMap;
import org.redisson.api.RMapCache;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RSemaphore;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;
import org.redisson.config.Config;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.annotation.Id;
import org.springframework.data.redis.RedisSystemException;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisHash;
import org.springframework.data.redis.core.RedisKeyValueAdapter;
import org.springframework.data.redis.core.RedisKeyValueTemplate;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.index.Indexed;
import org.springframework.data.redis.core.mapping.RedisMappingContext;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.data.redis.listener.ChannelTopic;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.data.redis.repository.support.RedisRepositoryFactory;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.data.repository.CrudRepository;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.RedisSessionRepository;
import org.springframework.session.data.redis.config.ConfigureNotifyKeyspaceEventsAction;
import org.springframework.session.events.SessionExpiredEvent;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.csc.CacheConfig;

/**
 * Tests Java libraries that store locks, rate limits, sessions and objects in Redis. Only the Redisson lock test
 * injects node failures; {@link LibrariesUnderFaultsTest} repeats the other tests with them.
 */
@Tag("redis")
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
// Locks are deliberately held across node failures, and are discarded with the cluster.
@SuppressWarnings("LockNotBeforeTry")
class LibrariesTest {

    /**
     * The order of tests that wait for a published message. Nodes disconnect their subscribers several seconds after a
     * publishing node fails, so these tests run first and inject no faults.
     */
    private static final int BEFORE_FAULTS = 0;

    static final int LIMIT = 20;
    /** Redisson retries a command after a timeout, so it can consume a permit without granting it. */
    private static final int MAX_PERMITS_LOST_TO_RETRIES = 4;

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);

    private final List<Runnable> clients = new ArrayList<>();
    private final RoutingViews views = new RoutingViews();

    @BeforeAll
    static void start() throws Exception {
        FaultInjectingCluster.start();
    }

    @AfterAll
    static void stop() {
        FaultInjectingCluster.stop();
    }

    @AfterEach
    void closeClients() {
        clients.forEach(Runnable::run);
    }

    /** Runs a check on {@code key} as often as {@link #checkDuringFaults} does, but with all nodes healthy. */
    void repeatCheck(String key, FaultInjectingCluster.Check check) throws Exception {
        for (int i = 0; i < FaultInjectingCluster.CHECKS; i++) {
            check.run();
        }
    }

    /** Runs a check before, between and after the failures of the node that the clients use for {@code key}. */
    final void checkDuringFaults(String key, FaultInjectingCluster.Check check) throws Exception {
        FaultInjectingCluster.checkDuringFaults(() -> views.awaitAgreedNode(key), check);
    }

    // ---- Redisson

    private RedissonClient redisson() {
        Config config = new Config();
        config.useSentinelServers()
                .setMasterName(SentinelTest.MASTER)
                .addSentinelAddress(FaultInjectingCluster.sentinels().stream()
                        .map(node -> "redis://" + node)
                        .toArray(String[]::new));
        RedissonClient client = Redisson.create(config);
        clients.add(client::shutdown);
        views.add(client);
        return client;
    }

    @Test
    @Tag("soak")
    void redissonLockStaysHeld() throws Exception {
        RLock mine = redisson().getLock("lock");
        RLock others = redisson().getLock("lock");
        mine.lock();
        checkDuringFaults("lock", () -> {
            assertThat(others.tryLock()).isFalse();
            assertThat(mine.isHeldByCurrentThread()).isTrue();
        });
        mine.unlock();
        assertThat(others.tryLock()).isTrue();
    }

    @Test
    void redissonMapsRetainEntries() throws Exception {
        RedissonClient client = redisson();
        RMap<String, Integer> map = client.getMap("map");
        RMapCache<String, Integer> cache = client.getMapCache("map-cache");
        Map<String, Integer> put = new HashMap<>();
        repeatCheck("map", () -> {
            String key = "key" + put.size();
            put.put(key, put.size());
            map.put(key, put.get(key));
            cache.put(key, put.get(key), 1, TimeUnit.HOURS);
            assertThat(map.readAllMap()).isEqualTo(put);
            assertThat(cache.readAllMap()).isEqualTo(put);
        });
        cache.put("mortal", 1, 200, TimeUnit.MILLISECONDS);
        Await.until("the entry expires", WAIT_TIMEOUT, () -> cache.get("mortal") == null);
    }

    @Test
    void redissonBloomFilterAndBitSetAreLarge() {
        RedissonClient client = redisson();
        RBloomFilter<Integer> filter = client.getBloomFilter("bloom");
        assertThat(filter.tryInit(400_000_000, 0.01)).isTrue();
        List<Integer> added = IntStream.range(0, 10).boxed().toList();
        assertThat(filter.add(added)).isEqualTo(10);
        assertThat(filter.add(10)).isTrue();
        assertThat(filter.contains(added)).isEqualTo(10);
        assertThat(filter.contains(11)).isFalse();
        assertThat(filter.count()).isEqualTo(11);

        RBitSet bits = client.getBitSet("bits");
        bits.set(4_000_000_000L);
        bits.set(10, 20);
        client.getBitSet("other").set(3_000_000_000L);
        bits.or("other");
        assertThat(bits.get(3_000_000_000L)).isTrue();
        assertThat(bits.cardinality()).isEqualTo(12);
    }

    @Test
    void redissonRateLimiterEnforcesRate() throws Exception {
        RRateLimiter limiter = redisson().getRateLimiter("limiter");
        assertThat(limiter.trySetRate(RateType.OVERALL, LIMIT, Duration.ofHours(1)))
                .isTrue();
        assertThat(countGranted("limiter", () -> isGranted(limiter::tryAcquire)))
                .isBetween(LIMIT - MAX_PERMITS_LOST_TO_RETRIES, LIMIT);
        assertThat(limiter.tryAcquire()).isFalse();
    }

    @Test
    void redissonSemaphoreEnforcesPermits() throws Exception {
        RSemaphore semaphore = redisson().getSemaphore("semaphore");
        assertThat(semaphore.trySetPermits(LIMIT)).isTrue();
        assertThat(countGranted("semaphore", () -> isGranted(semaphore::tryAcquire)))
                .isBetween(LIMIT - MAX_PERMITS_LOST_TO_RETRIES, LIMIT);
        assertThat(semaphore.tryAcquire()).isFalse();
        semaphore.release();
        assertThat(semaphore.tryAcquire()).isTrue();
    }

    /** Treats an error as not granted. After a timeout, the permit may still have been consumed. */
    private static boolean isGranted(Callable<Boolean> tryAcquire) throws Exception {
        try {
            return tryAcquire.call();
        } catch (RedisException unknown) {
            return false;
        }
    }

    /** Requests a quarter of the limit in each check, exceeding it in the last, and returns the number granted. */
    private int countGranted(String key, Callable<Boolean> tryAcquire) throws Exception {
        List<Boolean> replies = new ArrayList<>();
        repeatCheck(key, () -> {
            for (int i = 0; i < LIMIT / 4; i++) {
                replies.add(tryAcquire.call());
            }
        });
        return (int) replies.stream().filter(granted -> granted).count();
    }

    // ---- Spring

    private LettuceConnectionFactory spring() {
        LettuceConnectionFactory factory = new LettuceConnectionFactory(
                new RedisClusterConfiguration(FaultInjectingCluster.clusterNodes().stream()
                        .map(HostAndPort::toString)
                        .toList()),
                LettuceClientConfiguration.builder()
                        .clientOptions(LettuceClusterTest.options())
                        .build());
        factory.afterPropertiesSet();
        factory.start();
        clients.add(factory::destroy);
        views.add((RedisClusterClient) factory.getRequiredNativeClient());
        return factory;
    }

    @Test
    void springIntegrationLockStaysHeld() throws Exception {
        Lock mine = registry().obtain("job");
        Lock others = registry().obtain("job");
        mine.lock();
        repeatCheck("locks:job", () -> assertThat(others.tryLock()).isFalse());
        mine.unlock();
        assertThat(others.tryLock()).isTrue();
    }

    @Test
    @Order(BEFORE_FAULTS)
    void springIntegrationUnlockWakesWaiter() throws Exception {
        Lock mine = registry().obtain("handover");
        Lock others = registry().obtain("handover");
        mine.lock();
        assertThat(others.tryLock()).isFalse();
        CompletableFuture<Void> waiting = CompletableFuture.runAsync(others::lock);
        mine.unlock();
        waiting.get(WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private RedisLockRegistry registry() {
        RedisLockRegistry registry = new RedisLockRegistry(spring(), "locks", Duration.ofMinutes(5));
        registry.setRedisLockType(RedisLockType.PUB_SUB_LOCK);
        clients.add(0, registry::destroy);
        return registry;
    }

    @Test
    void springSessionIsSharedBetweenClients() throws Exception {
        visit(sessions(), sessions());
    }

    private <S extends Session> void visit(SessionRepository<S> writer, SessionRepository<S> reader) throws Exception {
        S session = writer.createSession();
        String id = session.getId();
        List<String> visits = new ArrayList<>();
        repeatCheck("spring:session:sessions:" + id, () -> {
            visits.add("page" + visits.size());
            session.setAttribute("visits", new ArrayList<>(visits));
            writer.save(session);
            assertThat(Objects.requireNonNull(reader.findById(id)).<List<String>>getAttribute("visits"))
                    .isEqualTo(visits);
        });
        writer.deleteById(id);
        assertThat(reader.findById(id)).isNull();
    }

    private RedisSessionRepository sessions() {
        return new RedisSessionRepository(template(spring()));
    }

    static RedisTemplate<String, Object> template(RedisConnectionFactory factory) {
        RedisTemplate<String, Object> template = new RedisTemplate<>();
        template.setKeySerializer(RedisSerializer.string());
        template.setHashKeySerializer(RedisSerializer.string());
        template.setConnectionFactory(factory);
        template.afterPropertiesSet();
        return template;
    }

    @Test
    void springSessionIndexesByUser() throws Exception {
        RedisIndexedSessionRepository sessions = new RedisIndexedSessionRepository(template(spring()));
        int[] saved = {0};
        repeatCheck("spring:session:index:" + FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, () -> {
            save(sessions, "ada", Duration.ofMinutes(30));
            assertThat(sessions.findByPrincipalName("ada")).hasSize(++saved[0]);
        });
    }

    @Test
    @Order(BEFORE_FAULTS)
    void springSessionPublishesExpiry() throws Exception {
        RedisConnectionFactory factory = spring();
        try (RedisConnection connection = factory.getConnection()) {
            new ConfigureNotifyKeyspaceEventsAction().configure(connection);
        }
        RedisIndexedSessionRepository sessions = new RedisIndexedSessionRepository(template(factory));
        BlockingQueue<Object> events = new LinkedBlockingQueue<>();
        sessions.setApplicationEventPublisher(events::add);
        RedisMessageListenerContainer channels = new RedisMessageListenerContainer();
        // The container subscribes on one node, so a cluster connection would get only that node's events.
        LettuceConnectionFactory standalone = new LettuceConnectionFactory(
                "127.0.0.1", FaultInjectingCluster.nodes().getFirst().getPort());
        standalone.afterPropertiesSet();
        clients.add(standalone::destroy);
        channels.setConnectionFactory(standalone);
        channels.addMessageListener(
                sessions,
                List.of(
                        new ChannelTopic(sessions.getSessionDeletedChannel()),
                        new ChannelTopic(sessions.getSessionExpiredChannel())));
        channels.afterPropertiesSet();
        channels.start();
        clients.add(0, channels::stop);

        String brief = save(sessions, "bob", Duration.ofSeconds(1));

        Object event = events.poll(WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(event)
                .isInstanceOfSatisfying(
                        SessionExpiredEvent.class,
                        expired -> assertThat(expired.getSessionId()).isEqualTo(brief));
    }

    static <S extends Session> String save(SessionRepository<S> sessions, String user, Duration idle) {
        S session = sessions.createSession();
        session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, user);
        session.setMaxInactiveInterval(idle);
        sessions.save(session);
        return session.getId();
    }

    @Test
    void shedLockAdmitsOneHolder() throws Exception {
        RedisLockProvider mine = new RedisLockProvider(spring());
        RedisLockProvider others = new RedisLockProvider(spring());
        SimpleLock lock = mine.lock(job()).orElseThrow();
        repeatCheck(
                "job-lock:default:report", () -> assertThat(others.lock(job())).isEmpty());
        lock.unlock();
        assertThat(others.lock(job())).isPresent();
    }

    private static LockConfiguration job() {
        return new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(5), Duration.ZERO);
    }

    @RedisHash("people")
    record Person(@Id String id, @Indexed String town) {}

    interface People extends CrudRepository<Person, String> {
        List<Person> findByTown(String town);
    }

    static People people(RedisConnectionFactory factory) {
        RedisTemplate<byte[], byte[]> template = new RedisTemplate<>();
        template.setConnectionFactory(factory);
        template.afterPropertiesSet();
        RedisMappingContext mapping = new RedisMappingContext();
        return new RedisRepositoryFactory(
                        new RedisKeyValueTemplate(new RedisKeyValueAdapter(template, mapping), mapping))
                .getRepository(People.class);
    }

    @Test
    void springDataRepositoryFindsByIndex() throws Exception {
        People people = people(spring());
        List<Person> saved = new ArrayList<>();
        repeatCheck("people:town:Ulm", () -> {
            saved.add(new Person("person" + saved.size(), "Ulm"));
            people.save(saved.getLast());
            assertThat(people.findByTown("Ulm")).hasSameElementsAs(saved);
        });
        people.save(new Person("person0", "Bonn"));
        assertThat(people.findByTown("Ulm")).hasSize(saved.size() - 1);
        people.deleteAll();
        assertThat(people.findByTown("Bonn")).isEmpty();
    }

    @SuppressWarnings("rawtypes")
    static final RedisScript<List> GATEWAY_LIMITER =
            RedisScript.of(new ClassPathResource("META-INF/scripts/request_rate_limiter.lua"), List.class);

    @Test
    void springCloudGatewayLimiterEnforcesBurst() throws Exception {
        StringRedisTemplate template = new StringRedisTemplate(spring());
        List<String> keys = List.of("request_rate_limiter.{me}.tokens", "request_rate_limiter.{me}.timestamp");
        String now = Long.toString(Instant.now().getEpochSecond());
        List<RedisSystemException> failures = new ArrayList<>();
        int granted = countGranted(keys.get(0), () -> {
            try {
                return template.execute(GATEWAY_LIMITER, keys, "1", Integer.toString(LIMIT), now, "1")
                        .get(0)
                        .equals(1L);
            } catch (RedisSystemException unknown) {
                failures.add(unknown);
                return false;
            }
        });
        assertThat(granted).as("%s", failures).isBetween(LIMIT - failures.size(), LIMIT);
        assertThat(failures).as("%s", failures).hasSizeLessThan(LIMIT / 4);
    }

    // ---- Client-side caching

    /** Jedis serves each value from its local cache until the value is invalidated. */
    @Test
    void jedisClientSideCacheIsInvalidated() throws Exception {
        redis.clients.jedis.RedisClusterClient cachingClient = jedis(builder -> builder.clientConfig(
                        DefaultJedisClientConfig.builder().resp3().build())
                .cacheConfig(CacheConfig.builder().maxSize(100).build()));
        redis.clients.jedis.RedisClusterClient writing = jedis(builder -> {});
        List<String> written = new ArrayList<>();
        repeatCheck("kept", () -> {
            for (int i = 0; i < 10; i++) {
                String value = "value" + written.size();
                written.add(value);
                writing.set("kept", value);
                Await.until("the new value is read", WAIT_TIMEOUT, () -> value.equals(cachingClient.get("kept")));
                cachingClient.get("kept");
            }
        });
        assertThat(cachingClient.getCache().getStats().getHitCount()).isPositive();
    }

    private redis.clients.jedis.RedisClusterClient jedis(
            Consumer<redis.clients.jedis.builders.ClusterClientBuilder<redis.clients.jedis.RedisClusterClient>>
                    customizer) {
        var builder = redis.clients.jedis.RedisClusterClient.builder()
                .nodes(Set.copyOf(FaultInjectingCluster.clusterNodes()))
                .topologyRefreshPeriod(Duration.ofSeconds(1));
        customizer.accept(builder);
        redis.clients.jedis.RedisClusterClient client = builder.build();
        clients.add(client::close);
        views.add(client);
        return client;
    }

    /**
     * Injects no faults, because Lettuce does not re-enable tracking after a reconnect. Its deprecated caching classes
     * have no replacement.
     */
    @Test
    @SuppressWarnings("deprecation")
    void lettuceClientSideCacheIsInvalidated() throws Exception {
        HostAndPort node = FaultInjectingCluster.nodes().get(0);
        RedisClient client = RedisClient.create(RedisURI.create(node.getHost(), node.getPort()));
        clients.add(client::shutdown);
        Map<String, String> localCache = new ConcurrentHashMap<>();
        CacheFrontend<String, String> cachingClient = ClientSideCaching.enable(
                CacheAccessor.forMap(localCache), client.connect(), TrackingArgs.Builder.enabled());
        redis.clients.jedis.RedisClusterClient writing = jedis(builder -> {});
        for (int i = 0; i < 20; i++) {
            String value = "value" + i;
            writing.set("kept-by-lettuce", value);
            Await.until(
                    "the new value is read", WAIT_TIMEOUT, () -> value.equals(cachingClient.get("kept-by-lettuce")));
            assertThat(localCache).containsEntry("kept-by-lettuce", value);
        }
    }

    // ---- Bucket4j

    static final BucketConfiguration BUCKET = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(LIMIT).refillIntervally(1, Duration.ofHours(1)))
            .build();

    @Test
    void bucket4jOverLettuceEnforcesCapacity() throws Exception {
        RedisClusterClient client = RedisClusterClient.create(FaultInjectingCluster.clusterNodes().stream()
                .map(node -> RedisURI.create(node.getHost(), node.getPort()))
                .toList());
        client.setOptions(LettuceClusterTest.options());
        clients.add(client::shutdown);
        views.add(client);
        BucketProxy bucket = Bucket4jLettuce.casBasedBuilder(client)
                .build()
                .builder()
                .build("bucket-lettuce".getBytes(StandardCharsets.UTF_8), () -> BUCKET);
        assertThat(countGranted("bucket-lettuce", () -> bucket.tryConsume(1))).isEqualTo(LIMIT);
    }

    @Test
    void bucket4jOverJedisEnforcesCapacity() throws Exception {
        BucketProxy bucket = Bucket4jJedis.casBasedBuilder(jedis(builder -> {}))
                .build()
                .builder()
                .build("bucket-jedis".getBytes(StandardCharsets.UTF_8), () -> BUCKET);
        assertThat(countGranted("bucket-jedis", () -> bucket.tryConsume(1))).isEqualTo(LIMIT);
    }
}
