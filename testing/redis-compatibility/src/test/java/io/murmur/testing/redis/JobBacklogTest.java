package io.murmur.testing.redis;

import static io.murmur.testing.redis.JobDriver.DONE;
import static io.murmur.testing.redis.JobDriver.ENQUEUED;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;

/**
 * Drains a backlog of jobs while one node is killed and restarted, and another is later frozen. Every job whose enqueue
 * was acknowledged must run.
 *
 * <p>BullMQ uses Sentinel mode, and each fault hits the node that it is connected to. The workers of Celery and Sidekiq
 * use the third node: they fetch with {@code BRPOP}, so with any server they lose a job if the connection breaks before
 * the reply.
 */
@Tag("redis")
@Tag("soak")
@Timeout(3600)
@Tag("scale")
class JobBacklogTest {

    private static final int FULL_SCALE_JOBS = 100_000;
    private static final int JOBS_PER_BULK = 250;
    private static final int SOLO_POOL = 0;
    private static final Duration LEASE = Duration.ofSeconds(15);
    private static final List<Endpoint> NODES = FaultInjectingCluster.endpoints();

    @BeforeEach
    void start() throws Exception {
        FaultInjectingCluster.start();
        FaultInjectingCluster.warmUp();
    }

    @AfterEach
    void stop() {
        FaultInjectingCluster.stop();
    }

    @Test
    void bullMqLosesNoJob() throws Exception {
        List<Endpoint> sentinels = FaultInjectingCluster.sentinels().stream()
                .map(node -> Endpoint.local(node.getPort()))
                .toList();
        drain(JobLibrary.BULLMQ, 3000, 2, 50, sentinels, JobBacklogTest::busiestNode, JobBacklogTest::busiestNode);
    }

    @Test
    void celeryLosesNoJob() throws Exception {
        // A worker sends one request at a time, whatever its pool size, so only more workers can share a commit.
        drain(JobLibrary.CELERY, 3000, Scale.of(8, 32), SOLO_POOL, List.of(NODES.get(2)), () -> 0, () -> 1);
    }

    @Test
    void sidekiqLosesNoJob() throws Exception {
        drain(JobLibrary.SIDEKIQ, 15_000, 2, 20, List.of(NODES.get(2)), () -> 0, () -> 1);
    }

    /** The backlog of a regular run, {@code minJobs}, must last until the killed node is ready again. */
    private static void drain(
            JobLibrary library,
            int minJobs,
            int processes,
            int concurrency,
            List<Endpoint> servers,
            IntSupplier nodeToKill,
            IntSupplier nodeToFreeze)
            throws Exception {
        int jobs = Scale.of(minJobs, FULL_SCALE_JOBS);
        try (JobDriver driver = new JobDriver(library, concurrency, LEASE)) {
            long startNanos = System.nanoTime();
            enqueue(driver, jobs, processes);
            report(library + " enqueued", jobs, startNanos);

            startNanos = System.nanoTime();
            for (int worker = 0; worker < processes; worker++) {
                driver.start("work", servers);
            }
            driver.awaitCount(DONE, jobs / 10);
            int killed = nodeToKill.getAsInt();
            FaultInjectingCluster.kill(killed);
            driver.awaitCount(DONE, jobs / 5);
            FaultInjectingCluster.restart(killed);
            driver.awaitCount(DONE, jobs / 2);
            int frozen = nodeToFreeze.getAsInt();
            int doneBeforeFreeze = driver.counts(DONE).size();
            FaultInjectingCluster.freeze(frozen).join();
            driver.awaitCount(DONE, jobs);
            report(library + " drained", jobs, startNanos);

            driver.await("all jobs are acknowledged", () -> library.reservedJobs(NODES.get(killed)) == 0);
            Map<String, Integer> runs = driver.counts(DONE);
            System.out.printf(
                    "%s: killed node %d, froze node %d after %d jobs; %d jobs ran more than once%n",
                    library,
                    killed,
                    frozen,
                    doneBeforeFreeze,
                    runs.values().stream().filter(count -> count > 1).count());
            assertThat(runs.keySet()).isEqualTo(driver.counts(ENQUEUED).keySet());
            assertThat(doneBeforeFreeze).as("jobs done before the freeze").isLessThan(jobs);
        }
    }

    private static void enqueue(JobDriver driver, int jobs, int processes) throws IOException {
        List<Process> producers = new ArrayList<>();
        while (producers.size() < processes) {
            producers.add(driver.start("produce", List.of(NODES.getFirst())));
        }
        for (int first = 0; first < jobs; first += JOBS_PER_BULK) {
            List<String> ids = IntStream.range(first, Math.min(jobs, first + JOBS_PER_BULK))
                    .mapToObj(String::valueOf)
                    .toList();
            JobDriver.submit(producers.get(first / JOBS_PER_BULK % processes), Duration.ZERO, ids);
        }
        driver.awaitCount(ENQUEUED, jobs);
        producers.forEach(driver::kill);
    }

    /** Returns the node with the most client connections. */
    private static int busiestNode() {
        return NODES.indexOf(NODES.stream()
                .max(Comparator.comparingLong(JobBacklogTest::connections))
                .orElseThrow());
    }

    private static long connections(Endpoint node) {
        try (Jedis jedis = new Jedis(node.host(), node.port(), 30_000)) {
            return jedis.clientList().lines().count();
        }
    }

    private static void report(String phase, int jobs, long startNanos) {
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        System.out.printf("%s %d jobs in %.0f s: %.0f jobs/s%n", phase, jobs, seconds, jobs / seconds);
    }
}
