package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.AsyncLock;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConnectionException;
import io.murmur.client.FencedLock;
import io.murmur.client.FencedReadWriteLock;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.Lease;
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
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
        other.semaphore("pool", 5000).async(4997).acquire().get().close();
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
        assertThat(one.rateLimiter("api", 48, DAY).tryAcquire()).isFalse();
        assertThatThrownBy(() -> limiter.acquire(25))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("at most 24 permits");
    }

    @Test
    void allHandlesAdoptANewRateUntilItIsReset() throws Exception {
        RateLimiter old = one.rateLimiter("adopt", 1, DAY);
        RateLimiter admin = other.rateLimiter("adopt", 2, DAY);
        assertThat(old.attemptAsync(1).get().isAcquired()).isTrue();

        admin.setRate(24, DAY);
        assertThat(old.rate().permits()).isEqualTo(24);
        assertThat(old.rate().period()).isEqualTo(DAY);
        assertThat(old.attempt(2).retryAfter()).isBetween(Duration.ofHours(1), Duration.ofHours(2));
        assertThat(old.tryAcquireAsync(2, Duration.ofHours(1)).get()).isFalse();

        old.setRate(1000, Duration.ofMillis(100));
        old.acquireAsync(1000).get();
        assertThat(old.tryAcquire(2, Duration.ofHours(1))).isTrue();

        admin.resetRate();
        assertThat(old.rate().permits()).isOne();
    }

    @Test
    void readersShareTheLockAndExcludeWriters() throws Exception {
        CountDownLatch allReading = new CountDownLatch(100);
        assertThat(inManyThreads(client -> () -> {
                    FencedLock read = client.readWriteLock("shared").readLock();
                    read.lock();
                    boolean excludesWriter = client.readWriteLock("shared")
                            .writeLock()
                            .async()
                            .tryAcquire()
                            .get()
                            .isEmpty();
                    allReading.countDown();
                    allReading.await();
                    read.unlock();
                    return excludesWriter;
                }))
                .containsOnly(true);

        assertThat(one.readWriteLock("shared").writeLock().tryLock(1, TimeUnit.DAYS))
                .isTrue();
        assertThat(other.readWriteLock("shared").readLock().tryLock()).isFalse();
        assertThat(other.lock("shared").tryLock()).isTrue();
    }

    @Test
    void writerGetsTheLockAlthoughAnotherClientsReadersAlwaysOverlap() throws Exception {
        AsyncLock read = one.readWriteLock("busy").readLock().async();
        Lease held = read.acquire().get();
        CompletableFuture<Lease> writer =
                other.readWriteLock("busy").writeLock().async().acquire();

        for (Optional<Lease> next = read.tryAcquire().get();
                next.isPresent();
                next = read.tryAcquire().get()) {
            held.close();
            held = next.get();
        }

        assertThat(writer).isNotDone();
        held.close();
        assertThat(writer.get().fencingToken()).isGreaterThan(held.fencingToken());
    }

    @Test
    void writerCanDowngradeButAReaderCannotUpgrade() {
        FencedReadWriteLock mine = one.readWriteLock("downgrade");
        FencedReadWriteLock theirs = other.readWriteLock("downgrade");
        mine.writeLock().lock();
        long token = mine.writeLock().fencingToken();
        assertThatThrownBy(mine.readLock()::unlock).isExactlyInstanceOf(IllegalMonitorStateException.class);
        mine.readLock().lock();
        mine.writeLock().lock();
        mine.writeLock().unlock();
        assertThat(theirs.readLock().tryLock()).isFalse();

        mine.writeLock().unlock();

        assertThat(mine.writeLock().isLeaseValid()).isFalse();
        assertThat(mine.readLock().fencingToken()).isEqualTo(token);
        assertThat(theirs.writeLock().tryLock()).isFalse();
        assertThat(theirs.readLock().tryLock()).isTrue();
        assertThatThrownBy(mine.writeLock()::lock)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("release the read lock first");
        assertThat(mine.readLock().holdCount()).isOne();
        theirs.readLock().unlock();
        mine.readLock().unlock();
        assertThat(theirs.writeLock().tryLock()).isTrue();
    }

    @Test
    void asyncLockExcludesThreadsAndServesItsWaitersInOrder() throws Exception {
        FencedLock lock = one.lock("async");
        lock.lock();
        List<CompletableFuture<Long>> waiters = IntStream.range(0, 50)
                .mapToObj(i -> lock.async().withLock(lease -> CompletableFuture.completedFuture(lease.fencingToken())))
                .toList();
        CompletableFuture<Lease> last = lock.async().acquire();
        assertThat(other.lock("async").async().tryAcquire(Duration.ofMillis(10)).get())
                .isEmpty();
        assertThat(waiters).noneMatch(CompletableFuture::isDone);
        // Blocking is not allowed on the event loop.
        CompletableFuture<Boolean> tryInCallback = last.thenApply(lease -> lock.tryLock());

        lock.unlock();

        assertThat(tryInCallback.get()).isFalse();
        assertThat(waiters.stream().map(CompletableFuture::join).toList())
                .isSorted()
                .doesNotHaveDuplicates();
        last.get().release().get();
        assertThat(last.get().isLeaseValid()).isFalse();
        assertThat(other.lock("async").tryLock()).isTrue();
    }

    @Test
    void abandonedFuturesLeakNoLock() throws Exception {
        AsyncLock lock = one.lock("cancel").async();
        Lease held = other.lock("cancel").async().acquire().get();
        lock.acquire().cancel(true);
        lock.tryAcquire(DAY).complete(Optional.empty());
        lock.acquire().thenAccept(Lease::close).cancel(true);
        lock.withLock(lease -> new CompletableFuture<>()).cancel(true);
        assertThatThrownBy(lock.acquire().orTimeout(1, TimeUnit.MILLISECONDS)::get)
                .hasCauseInstanceOf(TimeoutException.class);
        held.close();
        assertThatThrownBy(lock.withLock(lease -> {
                    throw new ArithmeticException();
                })::get)
                .hasCauseInstanceOf(ArithmeticException.class);

        // Each cancellation races with the grant.
        for (int i = 0; i < 100; i++) {
            CompletableFuture<Lease> racing = lock.acquire();
            if (i % 2 == 0) {
                one.lock("unrelated").tryLock();
                one.lock("unrelated").unlock();
            }
            if (!racing.cancel(true)) {
                racing.get().close();
            }
        }

        assertThat(other.lock("cancel").tryLock(1, TimeUnit.DAYS)).isTrue();
    }

    @Test
    void asyncHolderIsNotifiedOfALostLease() throws Exception {
        CompletableFuture<Boolean> hasNoThread = new CompletableFuture<>();
        LockOptions options = LockOptions.defaults()
                .lease(Duration.ofSeconds(1))
                .noRenewal()
                .onLeaseLost((name, holder) -> hasNoThread.complete(holder == null));

        CompletableFuture<Void> work = one.lock("lost", options).async().withLock(Lease::whenLost);

        assertThatThrownBy(work::get)
                .hasCauseInstanceOf(LeaseLostException.class)
                .hasMessageContaining("lock 'lost'");
        assertThat(hasNoThread.get()).isTrue();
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
                () -> one.semaphore("s", 0),
                () -> one.semaphore("s", 2).tryAcquire(3),
                () -> one.rateLimiter("r", 1, Duration.ZERO),
                () -> one.rateLimiter("r", 1, DAY).setRate(0, DAY),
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
