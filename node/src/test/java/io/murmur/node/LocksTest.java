package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConnectionException;
import io.murmur.client.FencedLock;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.LeaseLostException;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.LockOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.RateLimiter;
import io.murmur.fixtures.Await;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the Java client's locks, semaphores and rate limiters against a cluster. */
@SuppressWarnings("LockNotBeforeTry") // Closing the clients ends all leases.
class LocksTest {
    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private static final Duration DAY = Duration.ofDays(1);

    private MurmurClient one;
    private MurmurClient other;

    @BeforeEach
    void connect() throws Exception {
        one = CLUSTER.get().client();
        other = CLUSTER.get().client();
    }

    @AfterEach
    void close() {
        one.close();
        other.close();
    }

    @Test
    void threadReentersThroughAnyHandleAndExcludesOtherThreads() throws Exception {
        FencedLock lock = one.lock("reentry");
        lock.lock();
        long token = lock.fencingToken();
        assertThat(one.lock("reentry").tryLock()).isTrue();
        assertThat(lock.holdCount()).isEqualTo(2);
        lock.unlock();

        assertThat(lock.fencingToken()).isEqualTo(token);
        assertThat(start(lock::tryLock).result().get()).isFalse();
        assertThatThrownBy(() -> start(lock::fencingToken).result().get())
                .hasCauseInstanceOf(IllegalMonitorStateException.class);
        assertThat(other.lock("reentry").tryLock(20, TimeUnit.MILLISECONDS)).isFalse();

        lock.unlock();

        assertThatThrownBy(lock::unlock).isExactlyInstanceOf(IllegalMonitorStateException.class);
        assertThat(other.lock("reentry").tryLock()).isTrue();
        assertThat(other.lock("reentry").fencingToken()).isGreaterThan(token);
    }

    @Test
    void contendingThreadsAllGetTheLockWithIncreasingTokens() throws Exception {
        List<Long> tokens = new CopyOnWriteArrayList<>();

        inManyThreads(client -> () -> {
            FencedLock lock = client.lock("contended");
            lock.lock();
            tokens.add(lock.fencingToken());
            lock.unlock();
            return true;
        });

        assertThat(tokens).hasSize(100).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void interruptEndsOnlyAnInterruptibleWait() throws Exception {
        one.lock("interrupt").lock();
        FencedLock lock = other.lock("interrupt");
        Task<Boolean> interruptible =
                start(() -> lock.tryLock(1, TimeUnit.DAYS)).awaitBlocked();
        Task<Boolean> uninterruptible = start(() -> {
                    lock.lock();
                    lock.unlock();
                    return Thread.interrupted();
                })
                .awaitBlocked();

        interruptible.thread().interrupt();
        uninterruptible.thread().interrupt();

        assertThatThrownBy(interruptible.result()::get).hasCauseInstanceOf(InterruptedException.class);
        one.lock("interrupt").unlock();
        assertThat(uninterruptible.result().get()).isTrue();
    }

    @Test
    void expiredLeaseIsReportedOffTheEventLoopAndFreesTheLock() throws Exception {
        CompletableFuture<Long> successor = new CompletableFuture<>();
        FencedLock lock = one.lock(
                "expiry",
                LockOptions.defaults().lease(Duration.ofSeconds(1)).noRenewal().onLeaseLost((name, holder) -> {
                    one.lock(name).lock();
                    successor.complete(one.lock(name).fencingToken());
                }));

        lock.lock();

        assertThat(successor.get()).isGreaterThan(lock.fencingToken());
        assertThat(lock.isLeaseValid()).isFalse();
        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLostException.class);
        assertThat(lock.holdCount()).isZero();
        assertThat(other.lock("expiry").tryLock()).isFalse();
    }

    @Test
    void closeFailsWaitersAndLetsHeldLeasesExpire() throws Exception {
        CompletableFuture<Thread> lost = new CompletableFuture<>();
        FencedLock held = one.lock("held", LockOptions.defaults().onLeaseLost((name, holder) -> lost.complete(holder)));
        held.lock();
        other.lock("wanted").lock();
        RateLimiter limiter = one.rateLimiter("closing", 1, DAY);
        limiter.acquire();
        List<Task<Boolean>> waiters = List.of(
                start(() -> held.tryLock(1, TimeUnit.DAYS)).awaitBlocked(),
                start(() -> one.lock("wanted").tryLock(1, TimeUnit.DAYS)).awaitBlocked(),
                start(() -> limiter.tryAcquire(1, DAY)).awaitBlocked());

        one.close();

        waiters.forEach(
                waiter -> assertThatThrownBy(waiter.result()::get).hasCauseInstanceOf(ConnectionException.class));
        assertThat(lost.get()).isSameAs(Thread.currentThread());
        assertThatThrownBy(held::unlock).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(held::lock).hasMessageContaining("closed");
        assertThat(other.lock("held").tryLock()).isFalse();
    }

    @Test
    void semaphoreCountsPermitsAcrossClients() throws Exception {
        LeasedSemaphore.Permit two = one.semaphore("pool", 3).acquire(2);
        LeasedSemaphore pool = other.semaphore("pool", 3);

        assertThat(pool.tryAcquire(2, Duration.ofMillis(10))).isEmpty();
        assertThat(pool.tryAcquire()).isPresent();
        assertThatThrownBy(other.semaphore("pool", 4)::acquire)
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("3 permits, not 4");
        assertThat(other.lock("pool").tryLock()).isTrue();

        two.close();
        two.close();

        assertThat(two.isLeaseValid()).isFalse();
        AtomicInteger holders = new AtomicInteger();
        assertThat(inManyThreads(client -> () -> {
                    try (LeasedSemaphore.Permit permit =
                            client.semaphore("pool", 3).acquire()) {
                        boolean isWithinLimit = holders.incrementAndGet() <= 2;
                        client.listCaches();
                        holders.decrementAndGet();
                        return isWithinLimit && permit.isLeaseValid();
                    }
                }))
                .containsOnly(true);
    }

    @Test
    void limiterGrantsExactlyItsPermitsAndReportsWhenToRetry() throws Exception {
        assertThat(inManyThreads(client -> client.rateLimiter("api", 24, DAY)::tryAcquire))
                .filteredOn(granted -> granted)
                .hasSize(24);

        RateLimiter limiter = one.rateLimiter("api", 24, DAY);
        assertThat(limiter.attempt(2).retryAfter()).isBetween(Duration.ofHours(1), Duration.ofHours(2));
        assertThat(limiter.tryAcquire(2, Duration.ofHours(1))).isFalse();
        assertThatThrownBy(one.rateLimiter("api", 25, DAY)::tryAcquire).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void exhaustedLimiterRejectsMostRequestsLocally() throws Exception {
        one.rateLimiter("flood", 1, DAY).acquire();
        long before = atomicOperations();

        for (int i = 0; i < 1000; i++) {
            assertThat(one.rateLimiter("flood", 1, DAY).tryAcquire()).isFalse();
        }

        assertThat(atomicOperations() - before).isBetween(1L, 500L);
    }

    private static long atomicOperations() throws Exception {
        return CLUSTER.get().nodes().stream()
                .flatMap(node -> node.engine().shards().stream())
                .map(shard -> CompletableFuture.supplyAsync(
                        () -> shard.quorum().statistics().get(QuorumCounter.CHANGES), shard.loop()))
                .mapToLong(CompletableFuture::join)
                .sum();
    }

    @Test
    void cacheRequestsCannotReachLocks() {
        one.lock("hidden").lock();
        Cache<String, String> internal = one.cache("murmur.locks", Codec.string(), Codec.string());

        for (Runnable request : List.<Runnable>of(
                () -> internal.get("lock:hidden"),
                () -> internal.put("lock:hidden", "x"),
                () -> internal.delete("lock:hidden"),
                () -> internal.getAndDelete("lock:hidden"),
                internal::clear,
                () -> one.createCache("murmur.locks", CacheOptions.defaults()))) {
            assertThatThrownBy(request::run).isInstanceOf(InvalidRequestException.class);
        }
        assertThat(one.dropCache("murmur.locks")).isFalse();
        assertThat(other.lock("hidden").tryLock()).isFalse();
    }

    @Test
    void rejectsInvalidArguments() {
        for (Runnable mistake : List.<Runnable>of(
                () -> one.lock(""),
                () -> LockOptions.defaults().lease(Duration.ofMillis(999)),
                () -> one.semaphore("s", 1001),
                () -> one.semaphore("s", 2).tryAcquire(3),
                () -> one.rateLimiter("r", 1, Duration.ZERO),
                () -> one.rateLimiter("r", 1, DAY).tryAcquire(0))) {
            assertThatThrownBy(mistake::run).isInstanceOf(IllegalArgumentException.class);
        }
    }

    private List<Boolean> inManyThreads(Function<MurmurClient, Callable<Boolean>> work) throws Exception {
        List<Task<Boolean>> tasks = IntStream.range(0, 100)
                .mapToObj(i -> start(work.apply(i % 2 == 0 ? one : other)))
                .toList();
        List<Boolean> results = new ArrayList<>();
        for (Task<Boolean> task : tasks) {
            results.add(task.result().get());
        }
        return results;
    }

    private static <T> Task<T> start(Callable<T> work) {
        FutureTask<T> result = new FutureTask<>(work);
        return new Task<>(Thread.startVirtualThread(result), result);
    }

    private record Task<T>(Thread thread, Future<T> result) {
        Task<T> awaitBlocked() {
            Await.until("the thread waits", () -> thread.getState() != Thread.State.RUNNABLE);
            return this;
        }
    }
}
