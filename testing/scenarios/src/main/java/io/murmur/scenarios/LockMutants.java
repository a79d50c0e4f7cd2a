package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.hidingCells;
import static io.murmur.scenarios.Mutations.onClientRequest;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.lock.Permits;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** Mutants of locks, semaphores and rate limiters. */
final class LockMutants {

    /** A renewal is acknowledged without restarting the lease. */
    static final Mutant IGNORE_LEASE_RENEWAL =
            new Mutant(Scenario.LOCKS, onOperation(RenewLease.class, it -> new ReleaseLease(0, false)));

    /** Nodes end a lease before its holder does. */
    static final Mutant END_LEASE_EARLY = new Mutant(
            Scenario.LOCKS,
            onOperation(
                    AcquireLease.class,
                    it -> new AcquireLease(
                            it.claim(), it.permits(), it.limit(), it.leaseMillis() * 2 / 3, it.waitMillis())));

    /** A claim for several permits of a semaphore counts as one permit. */
    static final Mutant COUNT_HOLDERS_NOT_PERMITS = new Mutant(
            Scenario.LOCKS,
            onOperation(
                    AcquireLease.class,
                    it -> new AcquireLease(it.claim(), 1, it.limit(), it.leaseMillis(), it.waitMillis())));

    /** A writer leaves one permit of a read-write lock, which a reader can take. */
    static final Mutant WRITER_ADMITS_A_READER = new Mutant(
            Scenario.LOCKS,
            onOperation(
                    AcquireLease.class,
                    it -> it.permits() == Permits.READ_WRITE_PERMITS
                            ? new AcquireLease(
                                    it.claim(), it.permits() - 1, it.limit(), it.leaseMillis(), it.waitMillis())
                            : it));

    /** A downgrade releases the write lock without keeping the read lock. */
    static final Mutant DOWNGRADE_RELEASES_LOCK = new Mutant(
            "LockRulesTest#killsMutantThatReleasesOnDowngrade",
            onOperation(DowngradeLease.class, it -> new ReleaseLease(it.claim(), false)));

    /** A limiter's new rate lasts only until the next request of a handle with another rate. */
    static final Mutant HANDLE_OVERRIDES_SET_RATE = new Mutant(
            "LockRulesTest#killsMutantThatDoesNotPinTheRate",
            onOperation(SetRate.class, it -> new SetRate(it.limit(), it.periodNanos(), false)));

    /** Each configured rate of a limiter has its own bucket, so a change of the rate allows a burst. */
    static final Mutant BUCKET_PER_RATE = new Mutant(
            "LockRulesTest#killsMutantWithABucketPerRate",
            onClientRequest(
                    ClientRequest.AtomicUpdate.class,
                    change -> change.operation() instanceof TakePermits it
                            ? withOperation(change, Permits.limiterKey(String.valueOf(it.limit())), it)
                            : change));

    /** Waiting claims are not queued, so a newcomer can overtake them. */
    static final Mutant SKIP_LOCK_QUEUE = new Mutant(
            "LockRulesTest#killsMutantThatSkipsTheQueue",
            onOperation(
                    AcquireLease.class,
                    it -> new AcquireLease(it.claim(), it.permits(), it.limit(), it.leaseMillis(), 0)));

    /** A cancelled claim is forgotten, so its delayed acquire request takes the lock. */
    static final Mutant FORGET_CANCELLED_CLAIM = new Mutant(
            "LockRulesTest#killsMutantThatForgetsCancelledClaims",
            onOperation(ReleaseLease.class, it -> new ReleaseLease(it.claim(), false)));

    /** A coordinator ignores the permits that other coordinators of a rate limiter have granted. */
    static final Mutant LIMIT_PER_COORDINATOR = new Mutant(
            Scenario.LOCKS,
            onClientRequest(
                    ClientRequest.AtomicUpdate.class,
                    (change, environment) -> change.operation() instanceof TakePermits it
                            ? withOperation(
                                    change, Permits.limiterKey(environment.id().toString()), it)
                            : change));

    /** All monotonic clocks have the same id, so a node measures a lease from another node's reading. */
    static final Mutant COMPARE_MONOTONIC_CLOCKS =
            new Mutant("LockRulesTest#killsMutantThatComparesMonotonicClocks", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    return environment.withRandom(new RandomGenerator() {
                        @Override
                        public long nextLong() {
                            return 1;
                        }

                        @Override
                        public int nextInt() {
                            return environment.random().nextInt();
                        }
                    });
                }
            });

    /** Locks and rate limiters have a TTL of a minute, which a jump of the cluster time ends early. */
    static final Mutant EXPIRE_PERMITS_BY_CLUSTER_TIME =
            new Mutant("LockRulesTest#killsMutantThatExpiresPermitsByClusterTime", onStorage(storage -> {
                long[] lastBallot = {0};
                Storage expiring = hidingCells(
                        storage, (key, cell) -> cell.version().later(60_000).timestamp() < lastBallot[0]);
                return new AlteredStorage(expiring) {
                    @Override
                    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
                        lastBallot[0] = timestamp;
                        storage.promise(timestamp, callback);
                    }
                };
            }));

    /** A released lock is deleted immediately, together with its last fencing token. */
    static final Mutant FORGET_LAST_TOKEN = new Mutant(
            "LockRulesTest#killsMutantThatForgetsTheLastToken",
            onStorage(storage -> hidingCells(
                    storage,
                    (key, cell) -> cell instanceof Cell.Live live
                            && live.expiresAtMillis() - live.version().wallMillis()
                                    < Duration.ofHours(1).toMillis())));

    private LockMutants() {}

    /** Replaces the lock and rate limiter operations of one type. */
    private static <T extends PermitOperation> Mutation onOperation(
            Class<T> type, Function<T, PermitOperation> change) {
        return onClientRequest(
                ClientRequest.AtomicUpdate.class,
                it -> type.isInstance(it.operation())
                        ? withOperation(it, it.key(), change.apply(type.cast(it.operation())))
                        : it);
    }

    private static ClientRequest withOperation(ClientRequest.AtomicUpdate change, Key key, PermitOperation operation) {
        return new ClientRequest.AtomicUpdate(
                change.id(),
                change.epoch(),
                change.deadlineNanos(),
                key,
                operation,
                change.traced(),
                change.origin(),
                List.of(),
                Consistency.SERIAL);
    }
}
