package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.lock.Permits;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Verifies the rules of locks and limiters that the randomized scenario rarely reaches
 * (docs/design/clients.md#locks-and-rate-limiters).
 */
class LockRulesTest {
    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final Key LOCK = Permits.lockKey("lock");
    private static final Key READ_WRITE_LOCK = Permits.readWriteLockKey("lock");
    private static final Key LIMITER = Permits.limiterKey("limiter");
    private static final long YEAR_NANOS = Duration.ofDays(365).toNanos();
    private static final int LEASE_SECONDS = 30;
    private static final long FIVE_HOURS = Duration.ofHours(5).toMillis();

    private Mutant mutant = Mutant.NONE;

    @Test
    void leaseSurvivesAJumpOfTheClusterTime() {
        Cluster cluster = new Cluster();
        assertThat(cluster.tryLock(A, 1).isGranted()).isTrue();

        cluster.skewAll(FIVE_HOURS);

        for (NodeId node : List.of(A, B, C)) {
            assertThat(cluster.tryLock(node, 2).isGranted()).as("second holder").isFalse();
        }
    }

    @Test
    void jumpOfTheClusterTimeDoesNotRefillALimiter() {
        Cluster cluster = new Cluster();

        TakePermits take = new TakePermits(1, 1, Duration.ofMinutes(1).toNanos(), 0);
        assertThat(cluster.await(cluster.send(A, LIMITER, take)).isGranted()).isTrue();

        cluster.skewAll(FIVE_HOURS);

        for (NodeId node : List.of(A, B, C)) {
            assertThat(cluster.await(cluster.send(node, LIMITER, take)).isGranted())
                    .as("second permit")
                    .isFalse();
        }
    }

    @Test
    void lockOfADeadHolderIsFreeOneLeaseAfterANodeFirstSawIt() {
        Cluster cluster = new Cluster();
        assertThat(cluster.tryLock(A, 1).isGranted()).isTrue();
        cluster.world.crash(A);

        assertThat(cluster.tryLock(B, 2).isGranted()).as("takeover").isFalse();
        cluster.run(LEASE_SECONDS - 1);
        assertThat(cluster.tryLock(C, 3).isGranted()).as("takeover").isFalse();
        assertThat(cluster.tryLock(B, 4).isGranted()).as("takeover").isFalse();
        cluster.run(1);
        assertThat(cluster.tryLock(B, 5).isGranted()).as("takeover").isTrue();
    }

    @Test
    void releaseWakesTheFirstWaiterAndNobodyOvertakesIt() {
        Cluster cluster = new Cluster();
        cluster.tryLock(A, 1);
        long poll = cluster.send(A, LOCK, new AcquireLease(2, 1, 1, 30_000, Permits.MAX_WAIT_MILLIS));
        cluster.world.run(Duration.ofMillis(50));
        boolean wasDelayed = !cluster.replies.containsKey(poll);

        cluster.unlock(A, 1);

        assertThat(cluster.tryLock(B, 3).isGranted()).as("overtaking").isFalse();
        assertThat(wasDelayed).isTrue();
        assertThat(cluster.replies).containsKey(poll);
        assertThat(cluster.tryLock(A, 2).isGranted()).isTrue();
    }

    @Test
    void acquireThatArrivesAfterItsCancellationIsRejected() {
        Cluster cluster = new Cluster();

        cluster.await(cluster.send(A, LOCK, new ReleaseLease(1, true)));

        assertThat(cluster.tryLock(B, 1).isGranted()).as("cancelled claim").isFalse();
        assertThat(cluster.tryLock(B, 2).isGranted()).isTrue();
    }

    @Test
    void tokensIncreaseAcrossClockErrorsAndPurgedRecords() {
        Cluster cluster = new Cluster();
        List<Long> tokens = new ArrayList<>();
        Consumer<NodeId> lockAndUnlock = node -> {
            tokens.add(cluster.tryLock(node, 1).value());
            cluster.unlock(node, 1);
            assertThat(tokens).as("tokens").isSorted().doesNotHaveDuplicates();
        };
        // The hybrid clocks stay in the same millisecond until the system clocks have caught up.
        cluster.world.skew(A, 400);
        lockAndUnlock.accept(A);
        cluster.world.skew(A, 0);
        List.of(B, C, A).forEach(lockAndUnlock);

        cluster.skewAll(FIVE_HOURS);
        lockAndUnlock.accept(B);
        assertThat(cluster.storedRecord()).isNotNull();
        cluster.run(120);
        assertThat(cluster.storedRecord()).isNull();
        cluster.world.nodes().forEach(cluster.world::crash);
        cluster.skewAll(0);
        cluster.start();
        lockAndUnlock.accept(C);
    }

    @Test
    void readersDoNotOvertakeAWaitingWriter() {
        Cluster cluster = new Cluster();
        assertThat(cluster.tryReadWrite(A, 1, 1, 0)).isTrue();
        assertThat(cluster.tryReadWrite(B, 2, 1, 0)).isTrue();

        assertThat(cluster.tryReadWrite(A, 3, Permits.READ_WRITE_PERMITS, 1)).isFalse();

        assertThat(cluster.tryReadWrite(C, 4, 1, 0)).as("overtaking").isFalse();
    }

    @Test
    void downgradeAdmitsReadersButNoWriter() {
        Cluster cluster = new Cluster();
        assertThat(cluster.tryReadWrite(A, 1, Permits.READ_WRITE_PERMITS, 0)).isTrue();
        assertThat(cluster.tryReadWrite(B, 2, 1, 0)).isFalse();

        cluster.await(cluster.send(A, READ_WRITE_LOCK, new DowngradeLease(1)));

        assertThat(cluster.tryReadWrite(B, 3, Permits.READ_WRITE_PERMITS, 0))
                .as("second writer")
                .isFalse();
        // A delayed duplicate of the first request must not undo the downgrade.
        cluster.tryReadWrite(C, 1, Permits.READ_WRITE_PERMITS, 0);
        assertThat(cluster.tryReadWrite(B, 4, 1, 0)).isTrue();
    }

    @Test
    void clientsWithDifferentRatesShareOneBucket() {
        Cluster cluster = new Cluster();
        assertThat(cluster.take(A, 2, 2).isGranted()).isTrue();

        assertThat(cluster.take(A, 1, 100).isGranted()).as("burst").isFalse();
        assertThat(cluster.take(B, 1, 2).isGranted()).as("burst").isFalse();
    }

    @Test
    void setRateOverridesAllHandlesAndNeverExpires() {
        Cluster cluster = new Cluster();
        cluster.await(cluster.send(A, LIMITER, new SetRate(1, YEAR_NANOS, true)));
        assertThat(cluster.take(B, 1, 1000).isGranted()).isTrue();

        cluster.skewAll(Duration.ofDays(800).toMillis());

        assertThat(cluster.take(C, 1, 1000).value()).as("wait").isGreaterThan(YEAR_NANOS / 2);
    }

    @Test
    void killsMutantThatReleasesOnDowngrade() {
        assertKilled(LockMutants.DOWNGRADE_RELEASES_LOCK, this::downgradeAdmitsReadersButNoWriter, "second writer");
    }

    @Test
    void killsMutantWithABucketPerRate() {
        assertKilled(LockMutants.BUCKET_PER_RATE, this::clientsWithDifferentRatesShareOneBucket, "burst");
    }

    @Test
    void killsMutantThatDoesNotPinTheRate() {
        assertKilled(LockMutants.HANDLE_OVERRIDES_SET_RATE, this::setRateOverridesAllHandlesAndNeverExpires, "wait");
    }

    @Test
    void killsMutantThatExpiresPermitsByClusterTime() {
        assertKilled(
                LockMutants.EXPIRE_PERMITS_BY_CLUSTER_TIME, this::leaseSurvivesAJumpOfTheClusterTime, "second holder");
        assertKilled(
                LockMutants.EXPIRE_PERMITS_BY_CLUSTER_TIME,
                this::jumpOfTheClusterTimeDoesNotRefillALimiter,
                "second permit");
    }

    @Test
    void killsMutantThatComparesMonotonicClocks() {
        assertKilled(
                LockMutants.COMPARE_MONOTONIC_CLOCKS,
                this::lockOfADeadHolderIsFreeOneLeaseAfterANodeFirstSawIt,
                "takeover");
    }

    @Test
    void killsMutantThatSkipsTheQueue() {
        assertKilled(LockMutants.SKIP_LOCK_QUEUE, this::releaseWakesTheFirstWaiterAndNobodyOvertakesIt, "overtaking");
        assertKilled(LockMutants.SKIP_LOCK_QUEUE, this::readersDoNotOvertakeAWaitingWriter, "overtaking");
    }

    @Test
    void killsMutantThatForgetsCancelledClaims() {
        assertKilled(
                LockMutants.FORGET_CANCELLED_CLAIM,
                this::acquireThatArrivesAfterItsCancellationIsRejected,
                "cancelled claim");
    }

    @Test
    void killsMutantThatForgetsTheLastToken() {
        assertKilled(LockMutants.FORGET_LAST_TOKEN, this::tokensIncreaseAcrossClockErrorsAndPurgedRecords, "tokens");
    }

    private void assertKilled(Mutant injected, Runnable test, String assertion) {
        mutant = injected;
        assertThatThrownBy(test::run, injected.name()).hasMessageContaining("[" + assertion + "]");
    }

    private final class Cluster {
        private final World world = new World(
                1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
        private final Map<Long, Message> replies = new HashMap<>();
        private final ClientEnvironment client =
                world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.put(reply.id(), reply));
        private final Ring ring;
        private long lastId;

        Cluster() {
            List<Member> members = IntStream.rangeClosed(1, 3)
                    .mapToObj(i -> new Member(new NodeId(i, i), "n" + i, "host", 7000 + i, "region", "zone", 1))
                    .toList();
            members.forEach(member -> world.addNode(member.id(), member.name()));
            ring = RingPlanner.first(16, 3, members);
            world.publish(ring);
            start();
        }

        void start() {
            world.startAll();
            run(2);
        }

        void run(int seconds) {
            world.run(Duration.ofSeconds(seconds));
        }

        void skewAll(long millis) {
            world.nodes().forEach(node -> world.skew(node, millis));
            run(4);
        }

        PermitResult tryLock(NodeId node, long claim) {
            return await(send(node, LOCK, new AcquireLease(claim, 1, 1, LEASE_SECONDS * 1000, 0)));
        }

        boolean tryReadWrite(NodeId node, long claim, int permits, int waitMillis) {
            AcquireLease acquire =
                    new AcquireLease(claim, permits, Permits.READ_WRITE_PERMITS, LEASE_SECONDS * 1000, waitMillis);
            return await(send(node, READ_WRITE_LOCK, acquire)).isGranted();
        }

        PermitResult take(NodeId node, int permits, int permitsPerYear) {
            return await(send(node, LIMITER, new TakePermits(permits, permitsPerYear, YEAR_NANOS, 0)));
        }

        void unlock(NodeId node, long claim) {
            await(send(node, LOCK, new ReleaseLease(claim, false)));
        }

        @Nullable
        Cell storedRecord() {
            client.network().send(B, new PeerRequest.Read(++lastId, ring.epoch(), deadline(), LOCK));
            return ((PeerReply.ReadReply) reply(lastId)).cell();
        }

        long send(NodeId node, Key key, PermitOperation operation) {
            client.network().send(node, new ClientRequest.AtomicUpdate(++lastId, 0, deadline(), key, operation));
            return lastId;
        }

        PermitResult await(long id) {
            ClientReply.Result result = ((ClientReply.One) reply(id)).result();
            assertThat(result).isInstanceOf(ClientReply.Changed.class);
            return PermitResult.of((ClientReply.Changed) result);
        }

        private Message reply(long id) {
            world.runUntil(() -> replies.containsKey(id), Duration.ofSeconds(5));
            assertThat(world.violations()).isEmpty();
            return Objects.requireNonNull(replies.get(id));
        }

        private long deadline() {
            return client.clock().monotonicNanos() + Duration.ofSeconds(4).toNanos();
        }
    }
}
