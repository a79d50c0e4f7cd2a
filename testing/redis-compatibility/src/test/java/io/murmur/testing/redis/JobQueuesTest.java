package io.murmur.testing.redis;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs unmodified job queue libraries against three nodes. With {@code -Dqueues.port=6379} they use an empty running
 * server instead, which validates the tests against Redis or Valkey.
 */
@Tag("redis")
class JobQueuesTest {

    private static final Duration LEASE = Duration.ofSeconds(2);

    /** A Celery worker restores overdue tasks when it starts, and then only every 100 s. */
    private static final Duration CELERY_LEASE = Duration.ofMillis(100);

    private static List<Endpoint> servers = List.of();

    @BeforeAll
    static void start() throws Exception {
        Integer port = Integer.getInteger("queues.port");
        if (port == null) {
            FaultInjectingCluster.start();
            FaultInjectingCluster.warmUp();
        }
        servers = port == null ? FaultInjectingCluster.endpoints() : List.of(Endpoint.local(port));
    }

    @AfterAll
    static void stop() {
        FaultInjectingCluster.stop();
    }

    /** Runs the libraries concurrently, because they mostly wait for their own timers. */
    @TestFactory
    List<DynamicTest> runsJobsThroughDelaysRetriesAndWorkerRestarts() {
        List<DynamicTest> tests = new ArrayList<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (JobLibrary library : JobLibrary.values()) {
                Future<?> result = threads.submit(() -> {
                    try (JobDriver driver =
                            new JobDriver(library, 1, library == JobLibrary.CELERY ? CELERY_LEASE : LEASE)) {
                        new JobScenario(library, driver, servers).run();
                    }
                    return null;
                });
                tests.add(DynamicTest.dynamicTest(library.driverName(), result::get));
            }
        }
        return tests;
    }

    /** The script that completes the job uses more than 6,000 keys. */
    @Test
    @Tag("soak")
    void bullMqJobRemovesAThousandOldJobs() throws IOException {
        try (JobDriver driver = new JobDriver(JobLibrary.BULLMQ, 1, LEASE)) {
            Process check = driver.start("retention", List.of(servers.getFirst()));
            driver.awaitCount(JobDriver.DONE, 1000);
            driver.awaitSuccess(check);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"LARAVEL", "SYMFONY"})
    void invalidatesCacheItemsByTag(JobLibrary library) throws IOException {
        try (JobDriver driver = new JobDriver(library, 1, LEASE)) {
            driver.awaitSuccess(driver.start("cache", List.of(servers.getFirst())));
        }
    }
}
