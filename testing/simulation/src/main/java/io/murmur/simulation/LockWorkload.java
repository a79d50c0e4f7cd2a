package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.lock.LeaseClaim;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.lock.Permits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Clients that contend for a lock, a semaphore and a rate limiter, using the production {@link LeaseClaim}. They are
 * paused beyond their leases, abandon permits and cancel their waits.
 *
 * <p>Valid leases must never exceed the number of permits, the lock's tokens must increase, and the limiter must keep
 * its limit in every interval. After the faults end, all permits must be available again.
 */
public final class LockWorkload extends AbstractWorkload {
    private static final long SECOND = 1_000_000_000;
    private static final int LEASE_MILLIS = 1500;
    private static final int PERMITS_PER_SECOND = 3;
    private static final Key LIMITER = Permits.limiterKey("limiter");

    /** A lock or semaphore, with the claims that may hold it. */
    private record Resource(Key key, int limit, List<Acquisition> holders) {}

    /** Permits of the limiter, which became usable at some time in an interval. */
    private record Grant(long fromNanos, long toNanos, int permits) {}

    private final int clientCount;
    private final long durationNanos;

    /** The fraction of requests that go to a random node instead of the first one. */
    private final double strayFraction;

    private final Resource lock = new Resource(Permits.lockKey("lock"), 1, new ArrayList<>());
    private final Resource semaphore = new Resource(Permits.semaphoreKey("semaphore"), 3, new ArrayList<>());
    private final List<Grant> grants = new ArrayList<>();
    private long lastToken;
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
        for (int number = 1; number <= clientCount; number++) {
            RetryingClient client = new RetryingClient(
                    world, number, () -> choose(context.coordinators().get()));
            repeat(client, onDone -> contend(client, lock, onDone));
            repeat(client, onDone -> contend(client, semaphore, onDone));
            repeat(client, onDone -> take(client, onDone));
        }
    }

    private NodeId choose(List<NodeId> nodes) {
        return nodes.get(random.nextDouble() < strayFraction ? random.nextInt(nodes.size()) : 0);
    }

    private void repeat(RetryingClient client, Consumer<Runnable> operation) {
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

    private void contend(RetryingClient client, Resource resource, Runnable onDone) {
        Acquisition acquisition = new Acquisition(client, resource, random.nextInt(resource.limit()) + 1, onDone);
        acquisition.claim.acquire(world.nowNanos() + (random.nextBoolean() ? 0 : random.nextLong(4 * SECOND)));
        switch (random.nextInt(25)) {
            case 0 -> pause(client);
            case 1, 2 -> acquisition.claim.release(onDone);
            default -> {}
        }
    }

    private void submit(RetryingClient client, Key key, PermitOperation operation, Consumer<Reply> callback) {
        client.call(
                (id, deadline, origin) ->
                        new ClientRequest.AtomicUpdate(id, world.ringEpoch(), deadline, key, operation, false, origin),
                (result, wasRetried) -> {
                    if (result instanceof ClientReply.Changed changed) {
                        callback.accept(new Reply.Decided(PermitResult.of(changed), wasRetried));
                    } else {
                        String reason = result instanceof ClientReply.Failed it
                                ? it.failure().name()
                                : "no reply";
                        world.count("requests failed: " + reason);
                        callback.accept(new Reply.Failed(new IllegalStateException(reason), false, true));
                    }
                });
    }

    private void pause(RetryingClient client) {
        client.pause(Duration.ofMillis(random.nextInt(2 * LEASE_MILLIS)));
    }

    private void take(RetryingClient client, Runnable onDone) {
        long sentNanos = world.nowNanos();
        int permits = random.nextInt(1, 3);
        long maxWaitNanos = random.nextInt(4) == 0 ? SECOND / 2 : 0;
        submit(client, LIMITER, new TakePermits(permits, PERMITS_PER_SECOND, SECOND, maxWaitNanos), reply -> {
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
        RetryingClient auditor = new RetryingClient(world, 0, () -> choose(coordinators));
        for (Resource resource : List.of(lock, semaphore)) {
            running++;
            resource.holders().clear();
            Acquisition all = new Acquisition(auditor, resource, resource.limit(), () -> {
                running--;
                if (resource.holders().isEmpty()) {
                    world.violation(new Violation(
                            "after faults end, all permits return",
                            resource.key().toString()));
                }
            });
            all.claim.acquire(world.nowNanos() + 20 * SECOND);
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
                    if (permits * SECOND > PERMITS_PER_SECOND * (SECOND + last.toNanos() - first.fromNanos())) {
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
        return clientCount + " clients of a lock, a semaphore and a limiter for " + durationNanos / SECOND + " s";
    }

    /** Acquires permits, checks the invariants, holds the permits for a while, and releases or abandons them. */
    private final class Acquisition implements LeaseClaim.Host {
        private final RetryingClient client;
        private final Resource resource;
        private final int permits;
        private final Runnable onDone;
        private final LeaseClaim claim;

        Acquisition(RetryingClient client, Resource resource, int permits, Runnable onDone) {
            this.client = client;
            this.resource = resource;
            this.permits = permits;
            this.onDone = onDone;
            this.claim = new LeaseClaim(
                    this, random.nextLong(), new LeaseClaim.Terms(permits, resource.limit(), LEASE_MILLIS, true));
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
            submit(client, resource.key(), operation, callback);
        }

        @Override
        public void onAcquired(long token) {
            world.count("leases acquired");
            checkInvariants(token);
            switch (random.nextInt(16)) {
                case 0 -> claim.abandon(onDone);
                case 1, 2 -> {
                    pause(client);
                    holdForAtMost(SECOND);
                }
                case 3, 4 -> holdForAtMost(4 * SECOND);
                default -> holdForAtMost(SECOND / 20);
            }
        }

        private void holdForAtMost(long nanos) {
            client.schedule(random.nextLong(nanos), () -> claim.release(onDone));
        }

        private void checkInvariants(long token) {
            resource.holders().removeIf(holder -> !holder.claim.isValid());
            resource.holders().add(this);
            int held = resource.holders().stream()
                    .mapToInt(holder -> holder.permits)
                    .sum();
            if (held > resource.limit()) {
                world.violation(new Violation(
                        "valid leases do not exceed the permits", held + " permits of " + resource.key()));
            }
            if (resource.limit() == 1) {
                if (token <= lastToken) {
                    world.violation(new Violation("fencing tokens increase", token + " follows " + lastToken));
                }
                lastToken = token;
            }
        }

        @Override
        public void onNotAcquired(@Nullable RuntimeException failure) {
            world.count("leases not acquired");
            onDone.run();
        }

        @Override
        public void onLost() {
            world.count("leases lost");
        }
    }
}
