package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import io.murmur.benchmarks.loads.JavaClient.Guard;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The rows of a Java client's locks, semaphores and rate limiters. */
final class JavaLockRows {
    private static final int PERMITS = 5;
    private static final int LIMITERS = 50;
    private static final int UNREACHED_RATE = 1_000_000;

    static final List<Row> ROWS = List.of(
            Row.unsized("java-lock", "`lock` and `unlock`, each time of another name", JavaLockRows::uncontended),
            Row.unsized(
                    "java-lock-contended",
                    "`lock` and `unlock` of one name, from two applications",
                    (clients, data) -> contended(clients, data, 1, client -> client.lock(data.name("lock")))),
            Row.unsized(
                    "java-read-lock",
                    "`lock` and `unlock` of one read lock, from two applications",
                    (clients, data) -> contended(
                            clients, data, data.size().clients(), client -> client.readLock(data.name("catalog")))),
            Row.unsized(
                    "java-semaphore",
                    "`acquire` and release of one of five permits, from two applications",
                    (clients, data) -> contended(
                            clients, data, PERMITS, client -> client.semaphore(data.name("exports"), PERMITS))),
            Row.unsized("java-rate-limiter", "`tryAcquire` of one of 50 rate limiters", JavaLockRows::limit));

    private JavaLockRows() {}

    /** Checks that a held lock excludes another application, because the load itself would not notice that. */
    private static Load uncontended(Clients clients, Data data) throws Exception {
        JavaClient client = clients.java();
        Load exclusion = contended(clients, data, 1, each -> each.lock(data.name("invoice")));
        return Turn.onThreads(
                        data.size().clients(),
                        _ -> client.lock("invoice:" + data.key(data.newKey())).run(() -> {}))
                .checkedBy(() -> exclusion.run(Duration.ZERO));
    }

    private static Load contended(Clients clients, Data data, int maxHolders, Function<JavaClient, Guard> open)
            throws Exception {
        List<Guard> guards = List.of(open.apply(clients.java()), open.apply(clients.otherJava()));
        AtomicInteger holders = new AtomicInteger();
        return Turn.onThreads(
                data.size().clients(),
                thread -> guards.get(thread % 2).run(() -> {
                    Verify.verify(
                            holders.incrementAndGet() <= maxHolders, "there are more than %s holders", maxHolders);
                    // Gives a second holder the time to enter.
                    LockSupport.parkNanos(1);
                    holders.decrementAndGet();
                }));
    }

    private static Load limit(Clients clients, Data data) throws Exception {
        JavaClient client = clients.java();
        BooleanSupplier once = client.rateLimiter(data.name("once"), 1, Duration.ofDays(1));
        Verify.verify(once.getAsBoolean() && !once.getAsBoolean(), "a limit of 1 did not grant exactly one permit");
        List<BooleanSupplier> limiters = IntStream.range(0, LIMITERS)
                .mapToObj(n -> client.rateLimiter(data.name("api-" + n), UNREACHED_RATE, Duration.ofSeconds(1)))
                .toList();
        return Turn.onThreads(
                data.size().clients(),
                _ -> Verify.verify(limiters.get(Data.random(LIMITERS)).getAsBoolean(), "a permit was refused"));
    }
}
