package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import com.google.common.collect.Maps;
import com.google.common.io.Closer;
import io.murmur.fixtures.Await;
import io.murmur.testing.redis.Endpoint;
import io.murmur.testing.redis.JobDriver;
import io.murmur.testing.redis.JobLibrary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;

/**
 * Migrates BullMQ, Sidekiq and Spring Session while they work. They connect through HAProxy, and are not restarted.
 */
final class MovingApplications {

    private static final Duration REQUEST_INTERVAL = Duration.ofMillis(40);

    private MovingApplications() {}

    static void run(MigrationRun run) throws IOException {
        try (Closer closer = Closer.create()) {
            GuideProxy proxy = closer.register(new GuideProxy(run));
            List<JobQueue> queues = new ArrayList<>();
            for (JobLibrary library : List.of(JobLibrary.BULLMQ, JobLibrary.SIDEKIQ)) {
                JobDriver driver = new JobDriver(library, 3, Duration.ofMinutes(5));
                closer.register(driver::close);
                queues.add(new JobQueue(driver, proxy.port()));
            }
            LettuceConnectionFactory factory = new LettuceConnectionFactory("127.0.0.1", proxy.port());
            factory.afterPropertiesSet();
            closer.register(factory::destroy);
            Sessions sessions = new Sessions(factory);
            for (JobQueue queue : queues) {
                queue.startLongJob();
            }

            AtomicBoolean isStopped = new AtomicBoolean();
            closer.register(() -> isStopped.set(true));
            AtomicInteger requests = new AtomicInteger();
            CompletableFuture<Void> traffic = CompletableFuture.runAsync(
                    () -> {
                        while (!isStopped.get()) {
                            int request = requests.getAndIncrement();
                            queues.forEach(queue -> queue.submit(request));
                            sessions.visit(request);
                            LockSupport.parkNanos(REQUEST_INTERVAL.toNanos());
                        }
                    },
                    task -> Thread.ofPlatform().daemon().start(task));

            run.follow();
            awaitRequests(traffic, requests);
            for (JobQueue queue : queues) {
                queue.assertJobsAreRunning();
            }
            run.cutOver();
            proxy.switchToMurmur();
            run.migration().awaitExit(0);
            run.source().close();
            awaitRequests(traffic, requests);
            isStopped.set(true);
            traffic.join();

            for (JobQueue queue : queues) {
                queue.assertEachJobIsDoneOnce();
            }
            sessions.assertComplete();
            System.out.println(requests + " jobs for each queue, and " + sessions.visits.size() + " sessions");
        }
    }

    private static void awaitRequests(CompletableFuture<Void> traffic, AtomicInteger requests) {
        int goal = requests.get() + 30;
        Await.until("the applications serve requests", Duration.ofMinutes(2), () -> {
            traffic.getNow(null);
            return requests.get() >= goal;
        });
    }

    /** A producer and a worker. Some jobs are delayed, and one runs during the whole migration. */
    private static final class JobQueue {

        private static final String LONG_JOB = "long";

        private final JobDriver driver;
        private final Process producer;
        private final List<String> jobs = new ArrayList<>(List.of(LONG_JOB));

        JobQueue(JobDriver driver, int port) throws IOException {
            this.driver = driver;
            this.producer = driver.start("produce", List.of(Endpoint.local(port)));
            driver.start("work", List.of(Endpoint.local(port)));
        }

        void startLongJob() throws IOException {
            driver.hold(LONG_JOB);
            JobDriver.submit(producer, Duration.ZERO, List.of(LONG_JOB));
            driver.await(JobDriver.STARTED, List.of(LONG_JOB));
        }

        void submit(int request) {
            jobs.add("job" + request);
            try {
                JobDriver.submit(producer, Duration.ofSeconds(request % 3 == 0 ? 2 : 0), List.of(jobs.getLast()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void assertJobsAreRunning() throws IOException {
            driver.await(JobDriver.DONE, List.of("job1"));
        }

        void assertEachJobIsDoneOnce() throws IOException {
            driver.release(LONG_JOB);
            driver.await(JobDriver.DONE, jobs);
            assertThat(driver.counts(JobDriver.STARTED).values()).containsOnly(1);
        }
    }

    /** Sessions that count their visits, and are indexed by user. */
    private static final class Sessions {

        private final RedisIndexedSessionRepository repository;
        private final Map<String, Integer> visits = new LinkedHashMap<>();

        Sessions(LettuceConnectionFactory factory) {
            RedisTemplate<String, Object> template = new RedisTemplate<>();
            template.setKeySerializer(RedisSerializer.string());
            template.setHashKeySerializer(RedisSerializer.string());
            template.setConnectionFactory(factory);
            template.afterPropertiesSet();
            repository = new RedisIndexedSessionRepository(template);
        }

        void visit(int request) {
            visit(repository, request);
        }

        private <S extends Session> void visit(SessionRepository<S> sessions, int request) {
            S session;
            if (request % 3 == 0) {
                session = sessions.createSession();
                session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "ada");
            } else {
                String id = List.copyOf(visits.keySet()).get(request * 7 % visits.size());
                session = Objects.requireNonNull(sessions.findById(id), id);
            }
            session.setAttribute("visits", session.getAttributeOrDefault("visits", 0) + 1);
            session.setLastAccessedTime(Instant.now());
            sessions.save(session);
            visits.merge(session.getId(), 1, Integer::sum);
        }

        void assertComplete() {
            Map<String, ? extends Session> found = repository.findByPrincipalName("ada");
            assertThat(Maps.transformValues(found, session -> session.<Integer>getRequiredAttribute("visits")))
                    .isEqualTo(visits);
        }
    }
}
