package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.transport.Transport;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the requests that locks send during overload, interrupts and shutdown, and how they are observed. */
@Timeout(60)
@SuppressWarnings("LockNotBeforeTry") // Closing the cluster ends all leases.
class LeaseRequestsTest {
    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private volatile boolean isGranting = true;

    @BeforeEach
    void serveLeases() {
        node.when(
                ClientRequest.AtomicUpdate.class,
                (request, peer) -> peer.reply(
                        new ClientReply.One(request.id(), 1, new PermitResult(isGranting, 7).toReply(), null)));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void onlyRenewalsAndReleasesMayExceedMaxInFlight() throws Exception {
        MurmurClient client = cluster.client(builder -> builder.maxInFlight(1).requestTimeout(Duration.ofMinutes(1)));
        LeasedSemaphore.Permit permit = client.semaphore(
                        "held", 1, LockOptions.defaults().lease(Duration.ofSeconds(3)))
                .acquire();
        node.when(ClientRequest.Get.class, node.hold());
        CompletableFuture<?> pending = FakeCluster.texts(client).async().get("k");

        CompletableFuture<?> waiting =
                client.rateLimiter("waiting", 1, Duration.ofSeconds(1)).attemptAsync(1);
        FakeCluster.await(() -> count(RenewLease.class) > 0 || !permit.isLeaseValid());
        permit.close();

        assertThat(count(RenewLease.class)).isPositive();
        assertThat(count(ReleaseLease.class)).isOne();
        assertThat(pending).isNotDone();
        assertThat(waiting).isNotDone();
        assertThat(count(AtomicOperation.TakePermits.class)).isZero();
    }

    @Test
    void interruptedLockKeepsItsPlaceInTheQueue() throws Exception {
        isGranting = false;
        FutureTask<Boolean> waiter = lockTask(cluster.client().lock("lock"));
        Thread thread = start(waiter);
        FakeCluster.await(() -> count(AcquireLease.class) > 0);

        thread.interrupt();
        FakeCluster.await(() -> !thread.isInterrupted());
        isGranting = true;

        assertThat(waiter.get()).as("interrupt status").isTrue();
        assertThat(count(ReleaseLease.class)).isZero();
    }

    @Test
    void shuttingASharedGroupDownFailsWaitersAndEndsLeases() throws Exception {
        EventLoopGroup group = Transport.loops(1, "shared");
        MurmurClient client = cluster.client(builder -> builder.eventLoopGroup(group));
        CompletableFuture<String> lost = new CompletableFuture<>();
        FencedLock held =
                client.lock("held", LockOptions.defaults().onLeaseLost((name, holder) -> lost.complete(name)));
        held.lock();
        node.when(ClientRequest.AtomicUpdate.class, node.hold());
        List<FutureTask<Boolean>> waiters = List.of(lockTask(held), lockTask(client.lock("wanted")));
        waiters.forEach(LeaseRequestsTest::start);
        FakeCluster.await(() -> node.held() > 0);

        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();

        waiters.forEach(waiter -> assertThatThrownBy(waiter::get).hasCauseInstanceOf(ConnectionException.class));
        assertThat(lost.get()).isEqualTo("held");
        assertThatThrownBy(held::unlock).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void observerSeesEachOperationWithoutTheNameOfItsLock() throws Exception {
        List<String> observed = new CopyOnWriteArrayList<>();
        MurmurClient client = cluster.client(builder ->
                builder.observer((operation, cache) -> failure -> observed.add(operation + " " + cache
                        + (failure == null ? "" : " " + failure.getClass().getSimpleName()))));
        FencedReadWriteLock readWrite = client.readWriteLock("a");
        readWrite.writeLock().lock();
        readWrite.readLock().lock();
        readWrite.writeLock().unlock();
        readWrite.readLock().unlock();
        readWrite.readLock().async().acquire().get().close();
        client.semaphore("b", 2).acquire().close();
        isGranting = false;
        client.rateLimiter("c", 1, Duration.ofDays(1)).tryAcquire();
        isGranting = true;
        client.rateLimiter("c", 1, Duration.ofDays(1)).setRate(2, Duration.ofDays(1));
        client.lock("d").lock();
        client.close();
        assertThatThrownBy(client.lock("d")::unlock).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(client.lock("d")::lock).isInstanceOf(ConnectionException.class);
        assertThatThrownBy(() -> client.dropCache("users")).isInstanceOf(ConnectionException.class);

        assertThat(observed)
                .containsExactlyInAnyOrder(
                        "write_lock_acquire murmur.locks",
                        "write_lock_downgrade murmur.locks",
                        "write_lock_release murmur.locks",
                        "read_lock_acquire murmur.locks",
                        "read_lock_release murmur.locks",
                        "semaphore_acquire murmur.locks",
                        "semaphore_release murmur.locks",
                        "limiter_acquire murmur.locks",
                        "limiter_set_rate murmur.locks",
                        "lock_acquire murmur.locks",
                        "lock_release murmur.locks LeaseLostException",
                        "lock_acquire murmur.locks ConnectionException",
                        "dropCache users ConnectionException");
    }

    /** Returns a task that acquires the lock and reports its interrupt status. */
    private static FutureTask<Boolean> lockTask(FencedLock lock) {
        return new FutureTask<>(() -> {
            lock.lock();
            return Thread.interrupted();
        });
    }

    private static Thread start(Runnable task) {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private long count(Class<? extends AtomicOperation> type) {
        return node.received(ClientRequest.AtomicUpdate.class).stream()
                .filter(change -> type.isInstance(change.operation()))
                .count();
    }
}
