package io.murmur.testing.system;

import io.murmur.cli.NodeProcesses;
import io.murmur.client.FencedLock;
import io.murmur.client.FencedReadWriteLock;
import io.murmur.client.LeaseLostException;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.LockOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RateLimiter;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * A client process of {@link LockFaultsTest}. Uses all kinds of lock, a semaphore and a rate limiter until its standard input is
 * closed. Prints one line per event: {@code kind name token fromNanos toNanos}.
 */
final class LockWorker {
    static final int SEMAPHORE_PERMITS = 3;
    static final int PERMITS_PER_SECOND = 20;
    private static final Duration LEASE = Duration.ofSeconds(2);

    /** Enough names that each node probably coordinates one. */
    private static final int EXPIRING_LOCKS = 6;

    /** The kinds of event. The interval of a lease is one in which it was certainly valid. */
    enum Kind {
        LOCK,
        /** A lease of the same locks, acquired through their asynchronous view. */
        ASYNC_LOCK,
        READ_LOCK,
        WRITE_LOCK,
        SEMAPHORE,
        /** A lease of the leader lock, which each worker holds until it loses it. */
        LEADERSHIP,
        /** A lease that is not renewed. It is held until it expires, so an early takeover overlaps it. */
        EXPIRING_LOCK,
        ELECTED,
        DEPOSED,
        LEASE_LOST,
        LIMITER_GRANT,
        LIMITER_REJECTION
    }

    private final PrintStream out = new PrintStream(
            new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)), false, StandardCharsets.UTF_8);
    private final LockOptions options =
            LockOptions.defaults().lease(LEASE).onLeaseLost((name, holder) -> print(Kind.LEASE_LOST, 0, 0, 0, 0));
    private final List<Thread> threads = new ArrayList<>();
    private final MurmurClient client;
    private volatile boolean isStopped;

    private LockWorker(MurmurClient client) {
        this.client = client;
    }

    /** Takes the seed address, the number of locks and the number of threads that use them. */
    public static void main(String[] arguments) throws Exception {
        // Keeps log lines out of the events.
        System.setOut(System.err);
        try (MurmurClient client = MurmurClient.builder().seed(arguments[0]).build()) {
            new LockWorker(client).run(Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]));
        }
    }

    private void run(int locks, int lockThreads) throws Exception {
        FencedLock leader =
                client.lock("leader", options.onLeaseLost((name, holder) -> print(Kind.DEPOSED, 0, 0, 0, 0)));
        repeat(lockThreads, () -> useLock(ThreadLocalRandom.current().nextInt(locks)));
        repeat(1, () -> useAsyncLock(ThreadLocalRandom.current().nextInt(locks)));
        repeat(3, () -> hold(client.readWriteLock("shared", options).readLock(), Kind.READ_LOCK, 0));
        repeat(1, this::writeAndDowngrade);
        repeat(1, () -> lead(leader));
        IntStream.range(0, EXPIRING_LOCKS).forEach(name -> repeat(1, () -> useExpiringLock(name)));
        repeat(2, this::useSemaphore);
        repeat(1, this::useLimiter);
        repeat(1, () -> {
            work();
            out.flush();
        });
        System.in.readAllBytes();
        isStopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        out.flush();
    }

    private void repeat(int threadCount, NodeProcesses.Action action) {
        for (int i = 0; i < threadCount; i++) {
            threads.add(Thread.startVirtualThread(() -> {
                while (!isStopped) {
                    try {
                        action.run();
                    } catch (LeaseLostException e) {
                        // The listener reports the loss.
                    } catch (Exception e) {
                        LoggerFactory.getLogger(LockWorker.class).error("unexpected failure", e);
                        System.exit(1);
                    }
                }
            }));
        }
    }

    private void useLock(int name) {
        hold(client.lock("lock-" + name, options), Kind.LOCK, name);
    }

    private void hold(FencedLock lock, Kind kind, int name) {
        lock.lock();
        try {
            work(kind, name, lock.fencingToken(), lock::isLeaseValid);
        } finally {
            lock.unlock();
        }
    }

    /** Cancels some waits, which must not leave the lock held. */
    private void useAsyncLock(int name) throws Exception {
        CompletableFuture<Void> done = client.lock("lock-" + name, options)
                .async()
                .withLock(lease -> CompletableFuture.runAsync(
                        () -> work(Kind.ASYNC_LOCK, name, lease.fencingToken(), lease::isLeaseValid),
                        Thread::startVirtualThread));
        if (ThreadLocalRandom.current().nextBoolean()) {
            work();
            done.cancel(false);
            return;
        }
        try {
            done.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof LeaseLostException lost ? lost : e;
        }
    }

    private void writeAndDowngrade() {
        FencedReadWriteLock lock = client.readWriteLock("shared", options);
        lock.writeLock().lock();
        try {
            try {
                work(Kind.WRITE_LOCK, 0, lock.writeLock().fencingToken(), lock.writeLock()::isLeaseValid);
                lock.readLock().lock();
            } finally {
                lock.writeLock().unlock();
            }
            work(Kind.READ_LOCK, 0, lock.readLock().fencingToken(), lock.readLock()::isLeaseValid);
        } finally {
            if (lock.readLock().holdCount() > 0) {
                lock.readLock().unlock();
            }
        }
    }

    private void work(Kind kind, int name, long token, BooleanSupplier isLeaseValid) {
        long from = System.nanoTime();
        work();
        long to = System.nanoTime();
        if (isLeaseValid.getAsBoolean()) {
            print(kind, name, token, from, to);
        }
    }

    private void lead(FencedLock lock) {
        lock.lock();
        try {
            print(Kind.ELECTED, 0, lock.fencingToken(), 0, 0);
            holdWhileValid(lock, Kind.LEADERSHIP, 0);
        } finally {
            lock.unlock();
        }
    }

    private void useExpiringLock(int name) {
        FencedLock lock = client.lock(
                "expiring-" + name, LockOptions.defaults().lease(LEASE).noRenewal());
        lock.lock();
        try {
            holdWhileValid(lock, Kind.EXPIRING_LOCK, name);
        } finally {
            lock.unlock();
        }
    }

    private void holdWhileValid(FencedLock lock, Kind kind, int name) {
        long from = System.nanoTime();
        long to = from;
        for (long now = from; lock.isLeaseValid() && !isStopped; now = System.nanoTime()) {
            to = now;
            work();
        }
        if (to != from) {
            print(kind, name, lock.fencingToken(), from, to);
        }
    }

    private void useSemaphore() throws InterruptedException {
        try (LeasedSemaphore.Permit permit =
                client.semaphore("semaphore", SEMAPHORE_PERMITS, options).acquire()) {
            long from = System.nanoTime();
            // Longer than a request takes, so that all permits are often in use.
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            long to = System.nanoTime();
            if (permit.isLeaseValid()) {
                print(Kind.SEMAPHORE, 0, 0, from, to);
            }
        }
    }

    private void useLimiter() throws InterruptedException {
        RateLimiter limiter = client.rateLimiter("limiter", PERMITS_PER_SECOND, Duration.ofSeconds(1));
        Duration timeout = Duration.ofMillis(ThreadLocalRandom.current().nextInt(50) == 0 ? 500 : 0);
        long from = System.nanoTime();
        try {
            Kind kind = limiter.tryAcquire(1, timeout) ? Kind.LIMITER_GRANT : Kind.LIMITER_REJECTION;
            print(kind, 0, 0, from, System.nanoTime());
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
        }
        work();
    }

    /** Simulates work, so that overlapping leases would be visible. */
    private static void work() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }

    private void print(Kind kind, int name, long token, long fromNanos, long toNanos) {
        out.println(kind + " " + name + " " + token + " " + fromNanos + " " + toNanos);
    }
}
