package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.github.bucket4j.distributed.BucketProxy;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.redisson.Redisson;
import org.redisson.api.RBlockingQueue;
import org.redisson.api.RBloomFilter;
import org.redisson.api.RDelayedQueue;
import org.redisson.api.RMap;
import org.redisson.api.RMapCache;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RSemaphore;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;

/**
 * Uses each supported library that stores data on a sequence of servers. Each visit checks the data of the earlier
 * visits and adds to it, so the data must be migrated between visits. Not thread-safe.
 */
public final class MovingLibraries implements AutoCloseable {

    private static final Duration TTL = Duration.ofHours(1);

    private final Closer closer = Closer.create();
    private final Map<JobLibrary, JobDriver> drivers = new EnumMap<>(JobLibrary.class);
    private final String startSecond = Long.toString(Instant.now().getEpochSecond());

    /** The number of earlier visits. */
    private int visit;

    public MovingLibraries() throws IOException {
        for (JobLibrary library : JobLibrary.values()) {
            JobDriver driver = new JobDriver(library, 1, TTL);
            closer.register(driver::close);
            drivers.put(library, driver);
        }
    }

    /** Uses all libraries on a standalone server, and disconnects them. */
    public void visit(int port) throws Exception {
        try (Closer clients = Closer.create()) {
            Config config = new Config();
            config.useSingleServer().setAddress("redis://127.0.0.1:" + port);
            RedissonClient redisson = Redisson.create(config);
            clients.register(redisson::shutdown);
            useRedisson(redisson);
            LettuceConnectionFactory factory = new LettuceConnectionFactory("127.0.0.1", port);
            factory.afterPropertiesSet();
            clients.register(factory::destroy);
            useSpring(factory);
            BucketProxy bucket = Bucket4jLettuce.casBasedBuilder((RedisClient) factory.getRequiredNativeClient())
                    .build()
                    .builder()
                    .build(new byte[] {'b'}, () -> LibrariesTest.BUCKET);
            assertThat(bucket.tryConsumeAndReturnRemaining(1).getRemainingTokens())
                    .isEqualTo(LibrariesTest.LIMIT - visit - 1);
        }
        ExternalTestScript.run(List.of("node/run", "moving.js", "" + port, "" + visit), "WORKING", List.of());
        ExternalTestScript.run(List.of("python/moving.py", "" + port, "" + visit), "WORKING", List.of());
        useJobLibraries(List.of(Endpoint.local(port)));
        visit++;
    }

    @SuppressWarnings("deprecation") // Applications still use RDelayedQueue.
    private void useRedisson(RedissonClient client) throws InterruptedException {
        RMap<Integer, String> map = client.getMap("map");
        RMapCache<Integer, String> cache = client.getMapCache("map-cache");
        RBloomFilter<Integer> filter = client.getBloomFilter("bloom");
        RBlockingQueue<String> due = client.getBlockingQueue("due");
        RDelayedQueue<String> delayed = client.getDelayedQueue(due);
        RRateLimiter limiter = client.getRateLimiter("limiter");
        RSemaphore semaphore = client.getSemaphore("semaphore");
        if (visit == 0) {
            filter.tryInit(1000, 0.01);
            limiter.trySetRate(RateType.OVERALL, LibrariesTest.LIMIT, TTL);
        } else {
            int last = visit - 1;
            assertThat(map.get(last)).isEqualTo("value" + last);
            assertThat(cache.get(last)).isEqualTo("value" + last);
            assertThat(filter.contains(last)).isTrue();
            assertThat(due.poll(30, TimeUnit.SECONDS)).isEqualTo("job" + last);
            assertThat(client.getLock("lock" + last).tryLock()).isFalse();
        }
        assertThat(limiter.availablePermits()).isEqualTo(LibrariesTest.LIMIT - visit);
        assertThat(semaphore.availablePermits()).isEqualTo(visit);
        assertThat(client.getBitSet("bits").cardinality()).isEqualTo(visit);

        map.put(visit, "value" + visit);
        cache.put(visit, "value" + visit, 1, TimeUnit.HOURS, 1, TimeUnit.HOURS);
        filter.add(visit);
        // Stops this client's timer, so that the next server delivers the job.
        delayed.destroy();
        delayed.offer("job" + visit, 1, TimeUnit.SECONDS);
        client.getLock("lock" + visit).lock(1, TimeUnit.HOURS);
        limiter.acquire();
        semaphore.release();
        client.getBitSet("bits").set(1000L * visit);
    }

    private void useSpring(LettuceConnectionFactory factory) {
        RedisIndexedSessionRepository sessions = new RedisIndexedSessionRepository(LibrariesTest.template(factory));
        assertThat(sessions.findByPrincipalName("ada")).hasSize(visit);
        LibrariesTest.save(sessions, "ada", TTL);

        LibrariesTest.People people = LibrariesTest.people(factory);
        assertThat(people.findByTown("Ulm")).hasSize(visit);
        people.save(new LibrariesTest.Person("person" + visit, "Ulm"));

        for (int owner = 0; owner <= visit; owner++) {
            Lock lock = new RedisLockRegistry(factory, "locks", TTL).obtain("job" + owner);
            assertThat(lock.tryLock()).isEqualTo(owner == visit);
            LockConfiguration job = new LockConfiguration(Instant.now(), "job" + owner, TTL, Duration.ZERO);
            assertThat(new RedisLockProvider(factory).lock(job).isPresent()).isEqualTo(owner == visit);
        }

        List<?> reply = new StringRedisTemplate(factory)
                .execute(LibrariesTest.GATEWAY_LIMITER, List.of("tokens", "timestamp"), "1", "3600", startSecond, "1");
        assertThat(reply).isEqualTo(List.of(1L, 3599L - visit));
    }

    /** Runs the jobs of the previous visit, and enqueues new ones while no worker runs. */
    private void useJobLibraries(List<Endpoint> server) throws Exception {
        List<Callable<JobDriver>> tasks = new ArrayList<>();
        drivers.forEach((library, driver) -> tasks.add(() -> {
            if (visit > 0) {
                Process worker = driver.start("work", server);
                driver.await(JobDriver.DONE, List.of("now" + (visit - 1), "soon" + (visit - 1)));
                worker.destroy();
                driver.awaitSuccess(worker);
            }
            Process producer = driver.start("produce", server);
            JobDriver.submit(producer, Duration.ZERO, List.of("now" + visit));
            JobDriver.submit(producer, Duration.ofSeconds(1), List.of("soon" + visit));
            producer.outputWriter().close();
            driver.awaitSuccess(producer);
            if (library == JobLibrary.LARAVEL || library == JobLibrary.SYMFONY) {
                driver.awaitSuccess(driver.start("tags", server));
            }
            return driver;
        }));
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<JobDriver> result : threads.invokeAll(tasks)) {
                result.get();
            }
        }
    }

    @Override
    public void close() throws IOException {
        closer.close();
    }
}
