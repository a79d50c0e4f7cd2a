package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.lock.LeaseClaim;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.LeaseQueue;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.lock.Permits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Clients that contend for a lock, a read-write lock, a semaphore and a rate limiter, using the production {@link
 * LeaseQueue}. They are paused beyond their leases, abandon permits, cancel their waits and change the limiter's rate.
 *
 * <p>Valid leases must never exceed the number of permits, so no writer overlaps another holder. Fencing tokens must
 * increase, and the limiter must keep its limit in every interval. After the faults end, all permits must be available
 * again.
 */
public final class LockWorkload extends AbstractWorkload {
    private static final long SECOND = 1_000_000_000;
    private static final int LEASE_MILLIS = 1500;
    private static final int MAX_PERMITS_PER_SECOND = 4;

    private static final Key LIMITER = Permits.limiterKey("limiter");

    /** A lock or semaphore, with the acquisitions that may hold it. */
    private static final class Resource {
        private final Key key;
        private final int limit;
        private final List<Acquisition> holders = new ArrayList<>();
        private final Map<JavaProcess, LeaseQueue> queues = new HashMap<>();
        private long lastToken;

        /** The token of the last holder of all permits. */
        private long lastExclusiveToken;

        Resource(Key key, int limit) {
            this.key = key;
            this.limit = limit;
        }
    }

    /** A change of the limiter's rate. One that has failed may take effect at any later time. */
    private static final class RateChange {
        private final long sentNanos;
        private final int permitsPerSecond;
        private long acknowledgedNanos = Long.MAX_VALUE;

        RateChange(long sentNanos, int permitsPerSecond) {
            this.sentNanos = sentNanos;
            this.permitsPerSecond = permitsPerSecond;
        }
    }

    /** Permits of the limiter, which became usable at some time in an interval. */
    private record Grant(long fromNanos, long toNanos, int permits) {}

    private final int clientCount;
    private final long durationNanos;

    /** The fraction of requests that go to a random node instead of the first one. */
    private final double strayFraction;

    private final Resource lock = new Resource(Permits.lockKey("lock"), 1);
    private final Resource readWriteLock = new Resource(Permits.readWriteLockKey("lock"), Permits.READ_WRITE_PERMITS);
    private final Resource semaphore = new Resource(Permits.semaphoreKey("semaphore"), 3);
    private final List<Grant> grants = new ArrayList<>();
    private final List<RateChange> rateChanges = new ArrayList<>();
    private long endNanos;

    public LockWorkload(Context context) {
        super(context);
        this.clientCount = random.nextInt(3, 6);
        this.durationNanos = random.nextLong(15, 30) * SECOND;
        this.strayFraction = random.nextBoolean() ? 1 : 0.2;
    }

    @Override
    public void start() {
        endNanos = world.nowNanos() + durationNanos;
        RateChange initial = new RateChange(Long.MIN_VALUE, MAX_PERMITS_PER_SECOND);
        initial.acknowledgedNanos = Long.MIN_VALUE;
        rateChanges.add(initial);
        for (int number = 1; number <= clientCount; number++) {
            JavaProcess client = new JavaProcess(
                    context, number, () -> choose(context.coordinators().get()));
            // As in a rolling deployment, the clients are configured with two rates.
            int ownRate = MAX_PERMITS_PER_SECOND - number % 2;
            repeat(client, onDone -> contend(client, lock, 1, onDone));
            repeat(client, onDone -> contend(client, semaphore, random.nextInt(semaphore.limit) + 1, onDone));
            for (int thread = 0; thread < (number == 1 ? 4 : 1); thread++) {
                repeat(
                        client,
                        onDone -> contend(
                                client, readWriteLock, random.nextInt(4) == 0 ? readWriteLock.limit : 1, onDone));
            }
            repeat(client, onDone -> {
                if (random.nextInt(8 * clientCount) == 0) {
                    changeRate(client, onDone);
                } else {
                    take(client, ownRate, onDone);
                }
            });
        }
    }

    private NodeId choose(List<NodeId> nodes) {
        return nodes.get(random.nextDouble() < strayFraction ? random.nextInt(nodes.size()) : 0);
    }

    private void repeat(JavaProcess client, Consumer<Runnable> operation) {
        if (world.nowNanos() < endNanos) {
            running++;
            client.schedule(
                    random.nextLong(SECOND),
                    () -> operation.accept(() -> {
                        running--;
                        repeat(client, operation);
                    }));
        }
    }

    private void contend(JavaProcess client, Resource resource, int permits, Runnable onDone) {
        Acquisition acquisition = new Acquisition(client, resource, permits, onDone);
        acquisition.queued.start(world.nowNanos() + (random.nextBoolean() ? 0 : random.nextLong(4 * SECOND)));
        switch (random.nextInt(25)) {
            case 0 -> pause(client);
            case 1, 2 -> acquisition.release();
            default -> {}
        }
    }

    private void submit(JavaProcess client, Key key, PermitOperation operation, Consumer<Reply> callback) {
        client.call(
                (id, epoch, deadline, origin) -> new ClientRequest.AtomicUpdate(
                        id, epoch, deadline, key, operation, false, origin, List.of(), Consistency.SERIAL),
                (result, hasUnknownAttempt) -> {
                    if (result instanceof ClientReply.Changed changed) {
                        callback.accept(new Reply.Decided(PermitResult.of(changed), hasUnknownAttempt));
                    } else {
                        String reason = result instanceof ClientReply.Failed it
                                ? it.failure().name()
                                : "no reply";
                        world.count("requests failed: " + reason);
                        callback.accept(new Reply.Failed(new IllegalStateException(reason), false, true));
                    }
                });
    }

    private void pause(JavaProcess client) {
        client.pause(Duration.ofMillis(random.nextInt(2 * LEASE_MILLIS)));
    }

    private void changeRate(JavaProcess client, Runnable onDone) {
        boolean isPinned = random.nextInt(4) > 0;
        RateChange change = new RateChange(world.nowNanos(), isPinned ? random.nextInt(1, 4) : MAX_PERMITS_PER_SECOND);
        rateChanges.add(change);
        submit(client, LIMITER, new SetRate(change.permitsPerSecond, SECOND, isPinned), reply -> {
            if (reply instanceof Reply.Decided) {
                world.count("rate changes");
                change.acknowledgedNanos = world.nowNanos();
            }
            onDone.run();
        });
    }

    /** Returns the highest rate that may have applied at some time in an interval. */
    private int maxRate(long fromNanos, long toNanos) {
        long supersededNanos = rateChanges.stream()
                .filter(change -> change.acknowledgedNanos < fromNanos)
                .mapToLong(change -> change.sentNanos)
                .max()
                .orElseThrow();
        return rateChanges.stream()
                .filter(change -> change.sentNanos <= toNanos && change.acknowledgedNanos >= supersededNanos)
                .mapToInt(change -> change.permitsPerSecond)
                .max()
                .orElseThrow();
    }

    private void take(JavaProcess client, int ownRate, Runnable onDone) {
        long sentNanos = world.nowNanos();
        int permits = random.nextInt(1, 3);
        long maxWaitNanos = random.nextInt(4) == 0 ? SECOND / 2 : 0;
        submit(client, LIMITER, new TakePermits(permits, ownRate, SECOND, maxWaitNanos), reply -> {
            if (reply instanceof Reply.Decided(PermitResult result, boolean ignored)) {
                world.count(result.isGranted() ? "limiter grants" : "limiter rejections");
                if (result.isGranted()) {
                    grants.add(new Grant(sentNanos, world.nowNanos() + result.value(), permits));
                }
            }
            onDone.run();
        });
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        JavaProcess auditor = new JavaProcess(context, 0, () -> choose(coordinators));
        for (Resource resource : List.of(lock, readWriteLock, semaphore)) {
            running++;
            resource.holders.clear();
            Acquisition all = new Acquisition(auditor, resource, resource.limit, () -> {
                running--;
                if (resource.holders.isEmpty()) {
                    world.violation(new Violation("after faults end, all permits return", resource.key.toString()));
                }
            });
            all.queued.start(world.nowNanos() + 20 * SECOND);
        }
    }

    @Override
    public List<Violation> check(long healedNanos) {
        grants.sort(Comparator.comparingLong(Grant::toNanos));
        for (Grant first : grants) {
            int permits = 0;
            for (Grant last : grants) {
                if (last.fromNanos() >= first.fromNanos()) {
                    permits += last.permits();
                    int rate = maxRate(first.fromNanos(), last.toNanos());
                    if (permits * SECOND > rate * (SECOND + last.toNanos() - first.fromNanos())) {
                        return List.of(new Violation(
                                "a limiter keeps its limit", permits + " permits from " + first + " to " + last));
                    }
                }
            }
        }
        return List.of();
    }

    @Override
    public String toString() {
        return clientCount + " clients of two locks, a semaphore and a limiter for " + durationNanos / SECOND + " s";
    }

    /** Acquires permits, checks the invariants, holds the permits for a while, and releases or abandons them. */
    private final class Acquisition implements LeaseClaim.Host, LeaseClaim.Listener {
        private final JavaProcess client;
        private final Resource resource;
        private final LeaseQueue queue;
        private final LeaseQueue.Acquisition queued;
        private int permits;
        private @Nullable Runnable onDone;

        Acquisition(JavaProcess client, Resource resource, int permits, Runnable onDone) {
            this.client = client;
            this.resource = resource;
            this.permits = permits;
            this.onDone = onDone;
            this.queue = resource.queues.computeIfAbsent(client, same -> new LeaseQueue(random::nextLong, () -> {}));
            boolean isReader = resource.equals(readWriteLock) && permits == 1;
            this.queued = queue.newAcquisition(
                    this, this, new LeaseClaim.Terms(permits, resource.limit, LEASE_MILLIS, true, isReader));
        }

        void release() {
            queued.release(this::finish);
        }

        private void finish() {
            Runnable callback = onDone;
            onDone = null;
            if (callback != null) {
                callback.run();
            }
        }

        @Override
        public long nowNanos() {
            return world.nowNanos();
        }

        @Override
        public Runnable schedule(long delayNanos, Runnable task) {
            return client.schedule(delayNanos, task);
        }

        @Override
        public void send(PermitOperation operation, Consumer<Reply> callback) {
            submit(client, resource.key, operation, callback);
        }

        @Override
        public void onAcquired(long token) {
            world.count("leases acquired");
            checkInvariants(token);
            if (permits == Permits.READ_WRITE_PERMITS && random.nextBoolean()) {
                world.count("downgrades");
                permits = 1;
                queued.downgrade(() -> {});
                holdForAtMost(2 * SECOND);
                return;
            }
            switch (random.nextInt(16)) {
                case 0 -> queue.abandon(() -> new IllegalStateException("closed"), this::finish);
                case 1, 2 -> {
                    pause(client);
                    holdForAtMost(SECOND);
                }
                case 3, 4 -> holdForAtMost(4 * SECOND);
                default -> holdForAtMost(SECOND / 20);
            }
        }

        private void holdForAtMost(long nanos) {
            client.schedule(random.nextLong(nanos), this::release);
        }

        private void checkInvariants(long token) {
            resource.holders.removeIf(holder -> !holder.queued.isValid());
            resource.holders.add(this);
            long held = resource.holders.stream()
                    .mapToLong(holder -> holder.permits)
                    .sum();
            if (held > resource.limit) {
                world.violation(
                        new Violation("valid leases do not exceed the permits", held + " permits of " + resource.key));
            }
            boolean isExclusive = permits == resource.limit;
            long excluded = isExclusive ? resource.lastToken : resource.lastExclusiveToken;
            if (token <= excluded) {
                world.violation(new Violation("fencing tokens increase", token + " follows " + excluded));
            }
            resource.lastToken = Math.max(resource.lastToken, token);
            resource.lastExclusiveToken = isExclusive ? token : resource.lastExclusiveToken;
        }

        @Override
        public void onNotAcquired(@Nullable RuntimeException failure) {
            world.count("leases not acquired");
            finish();
        }

        @Override
        public void onLost() {
            world.count("leases lost");
        }
    }
}
