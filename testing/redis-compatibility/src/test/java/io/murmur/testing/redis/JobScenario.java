package io.murmur.testing.redis;

import static io.murmur.testing.redis.JobDriver.DONE;
import static io.murmur.testing.redis.JobDriver.ENQUEUED;
import static io.murmur.testing.redis.JobDriver.STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Takes one library through enqueueing, a retry, delays, and workers that are stopped by SIGTERM and SIGKILL. */
final class JobScenario {

    private final JobLibrary library;
    private final JobDriver driver;
    private final List<Endpoint> servers;
    private final Process producer;
    private int workers;

    /** Creates a scenario whose producer uses the first server. Each new worker uses the next one. */
    JobScenario(JobLibrary library, JobDriver driver, List<Endpoint> servers) throws IOException {
        this.library = library;
        this.driver = driver;
        this.servers = servers;
        this.producer = driver.start("produce", List.of(servers.getFirst()));
    }

    void run() throws IOException {
        Process first = runAndRetryJobs();
        delayJobs();
        Process second = replaceAfterSigterm(first);
        replaceAfterSigkill(second);
        assertThat(driver.counts(STARTED)).doesNotContainKey("tomorrow");
    }

    private Process runAndRetryJobs() throws IOException {
        List<String> jobs = ids("job", 30);
        driver.failOnce(jobs.getFirst());
        enqueue(Duration.ZERO, jobs);
        Process worker = startWorker();
        driver.await(DONE, jobs);
        assertThat(driver.counts(STARTED).get(jobs.getFirst())).isGreaterThan(1);
        driver.await("all jobs are acknowledged", () -> reservedJobs() == 0);
        return worker;
    }

    private void delayJobs() throws IOException {
        enqueue(Duration.ofDays(1), List.of("tomorrow"));
        enqueue(Duration.ofSeconds(1), List.of("soon"));
        driver.await(DONE, List.of("soon"));
    }

    private Process replaceAfterSigterm(Process worker) throws IOException {
        startAndHold("terminated");
        List<String> waiting = ids("waiting", 5);
        enqueue(Duration.ZERO, waiting);
        Processes.signal(worker, "TERM");
        driver.release("terminated");
        driver.awaitSuccess(worker);
        assertThat(driver.counts(DONE)).containsKey("terminated");
        if (library == JobLibrary.CELERY) {
            assertThat(reservedJobs())
                    .as("prefetched tasks that were not returned")
                    .isZero();
        }
        Process next = startWorker();
        driver.await(DONE, waiting);
        return next;
    }

    private void replaceAfterSigkill(Process worker) throws IOException {
        startAndHold("killed");
        driver.kill(worker);
        assertThat(reservedJobs() > 0).isEqualTo(library.reservesJobs());
        enqueue(Duration.ZERO, List.of("last"));
        driver.release("killed");
        startWorker();
        driver.await(DONE, library.reservesJobs() ? List.of("killed", "last") : List.of("last"));
        int starts = Objects.requireNonNull(driver.counts(STARTED).get("killed"));
        assertThat(starts > 1).isEqualTo(library.reservesJobs());
    }

    private void startAndHold(String id) throws IOException {
        driver.hold(id);
        enqueue(Duration.ZERO, List.of(id));
        driver.await(STARTED, List.of(id));
    }

    private void enqueue(Duration delay, List<String> ids) throws IOException {
        JobDriver.submit(producer, delay, ids);
        driver.await(ENQUEUED, ids);
    }

    private Process startWorker() throws IOException {
        return driver.start("work", List.of(servers.get(++workers % servers.size())));
    }

    private long reservedJobs() {
        return library.reservedJobs(servers.getFirst());
    }

    private static List<String> ids(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(index -> prefix + index).toList();
    }
}
