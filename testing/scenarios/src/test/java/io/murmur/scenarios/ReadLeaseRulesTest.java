package io.murmur.scenarios;

import static io.murmur.scenarios.ChangingCluster.NEWCOMER;
import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static io.murmur.scenarios.TransactionCluster.counter;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Message;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.World;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Verifies each rule of read leases, by showing the wrong result of its mutant. In most tests, the holder can reach
 * only the grantor. The third replica changes the key A from 1 to 2, and the holder learns of that only from the
 * grantor.
 */
class ReadLeaseRulesTest {

    private static final NodeId HOLDER = TransactionCluster.FIRST;
    private static final NodeId GRANTOR = TransactionCluster.SECOND;

    /** Long enough for the failure detector to notice a cut. */
    private static final Duration DETECTION = Duration.ofMillis(400);

    /** Long enough for a few round trips, and much shorter than a term. */
    private static final Duration MOMENT = Duration.ofMillis(15);

    private final SlowDisk grantorDisk = new SlowDisk();

    @ParameterizedTest
    @CsvSource({"NONE, 2", "REPAIR_PAST_READ_LEASE, 0"})
    void repairWaitsForLease(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant, SimulationProfile.ROUNDS_ALONE);
        // The first replica leads the repair, and the third node cannot repair the holder.
        Key key = TransactionCluster.keys(200).stream()
                .filter(it -> cluster.replicasOf(it).getFirst().equals(THIRD))
                .findFirst()
                .orElseThrow();
        cluster.store(
                THIRD,
                key,
                counter(2, Version.before(cluster.engine(THIRD).clock().wallMillis())));
        cluster.lease(HOLDER, key);

        for (int reads = 0; cluster.stored(GRANTOR, key) == null; reads++) {
            assertThat(reads).as("reads before the repair").isLessThan(600);
            cluster.get(HOLDER, key).result();
            cluster.world.run(Duration.ofMillis(100));
        }

        assertThat(cluster.get(THIRD, key).result()).isEqualTo(2);
        assertThat(cluster.get(HOLDER, key).result()).isEqualTo(expected);
        assertThat(cluster.world.violations()).isEmpty();
    }

    /**
     * A proposal finds no lease, and then reads the key to check its condition. The grantor leases the key meanwhile.
     */
    @ParameterizedTest
    @CsvSource({"NONE, 2", "CHECK_READ_LEASES_ONCE, 1"})
    void changeIsCheckedAgainAfterItsRead(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        grantorDisk.delayNextRead();
        Pending<Integer> increment = cluster.incrementOne(THIRD, A);
        cluster.await(grantorDisk::isDelaying);
        // Three reads earn, get and use a lease.
        for (int reads = 0; reads < 3; reads++) {
            cluster.get(HOLDER, A).result();
        }
        assertThat(cluster.isReadLeased(HOLDER, A)).isTrue();

        grantorDisk.resume(cluster);

        assertThat(increment.result()).isEqualTo(2);
        assertHolderReads(cluster, expected);
    }

    /** A vote proves the commit of the previous transaction, which frees a read that then gets a lease. */
    @Test
    void voteWaitsForLeaseThatItsOwnCheckHasCaused() {
        TransactionCluster cluster = start(Mutant.NONE);
        for (int reads = 0; reads < 10; reads++) {
            cluster.get(HOLDER, A).result();
        }
        Hold outcomes = cluster.hold(
                sent -> sent.is(TransactionStage.RESOLVE) && sent.to().equals(GRANTOR));
        cluster.increment(THIRD, List.of(A)).result();
        outcomes.await();
        cluster.world.run(MOMENT);
        cluster.store(HOLDER, A, Objects.requireNonNull(cluster.stored(THIRD, A)));
        Pending<Integer> parked = cluster.get(HOLDER, A);
        cluster.world.run(MOMENT);
        assertThat(parked.hasEnded()).isFalse();

        cluster.increment(THIRD, List.of(A)).result();
        outcomes.release();

        assertThat(parked.result()).isEqualTo(2);
        assertHolderReads(cluster, 3);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "GRANT_AFTER_READ, 1"})
    void leaseStartsBeforeGrantorReads(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.get(HOLDER, A).result();
        grantorDisk.delayNextRead();
        Pending<Integer> asking = cluster.get(HOLDER, A);
        cluster.await(grantorDisk::isDelaying);

        cluster.put(THIRD, A, 2).result();
        grantorDisk.resume(cluster);

        assertThat(asking.result()).isEqualTo(1);
        assertHolderReads(cluster, expected);
    }

    /** The range tombstone arrives without a barrier, as it does from eviction, a hint or a repair. */
    @ParameterizedTest
    @CsvSource({"NONE, 0", "GRANT_UNDER_PENDING_RANGE, 1"})
    void noLeaseUnderPendingRangeTombstone(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        Key range = rangeTombstoneOf(cluster.ring, A);
        Cell eviction = RangeTombstone.evicting(
                Objects.requireNonNull(cluster.stored(THIRD, A)).version().timestamp());
        cluster.store(THIRD, range, eviction);
        grantorDisk.delayNextWrite();
        cluster.world.runInProcess(GRANTOR, process -> {
            long deadlineNanos = ((MurmurProcess) process).monotonicNanos() + TIMEOUT.toNanos();
            process.receive(
                    THIRD,
                    new PeerRequest.Write(
                            0, cluster.ring.epoch(), deadlineNanos, range, eviction, null, PeerRequest.VoteWait.ALL));
        });
        cluster.await(grantorDisk::isDelaying);
        for (int reads = 0; reads < 3; reads++) {
            assertThat(cluster.get(HOLDER, A).result()).isEqualTo(1);
        }

        grantorDisk.resume(cluster);
        cluster.world.run(MOMENT);

        assertThat(cluster.get(THIRD, A).result()).isZero();
        assertHolderReads(cluster, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "ACCEPT_LEASE_AFTER_RELEASE, 1"})
    void recallMayOvertakeReply(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.get(HOLDER, A).result();
        Hold replies = cluster.hold(sent -> sent.message() instanceof PeerReply.DigestReply);
        Pending<Integer> asking = cluster.get(HOLDER, A);
        Sent grant = replies.await();

        assertThat(cluster.put(THIRD, A, 2).latency()).isLessThan(MOMENT);
        replies.drop();
        cluster.deliver(grant);

        assertThat(asking.result()).isEqualTo(1);
        assertHolderReads(cluster, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 3", "TRUST_OLD_RELEASE, 2"})
    void duplicateReleaseKeepsNewLease(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.lease(HOLDER, A);
        Hold releases = cluster.hold(sent -> sent.is(LeaseMessage.Release.class));
        Pending<Integer> put = cluster.put(THIRD, A, 2);
        Sent release = releases.await();
        releases.release();
        put.result();
        cluster.lease(HOLDER, A);

        cluster.deliver(release);
        cluster.world.run(MOMENT);
        cluster.put(THIRD, A, 3).result();

        assertHolderReads(cluster, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "START_TERM_AT_REPLY, 1"})
    void termCountsFromRequest(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.get(HOLDER, A).result();
        Hold replies = cluster.hold(sent -> sent.message() instanceof PeerReply.DigestReply);
        Pending<Integer> asking = cluster.get(HOLDER, A);
        Sent grant = replies.await();
        cluster.world.run(Duration.ofMillis(200));
        replies.drop();
        cluster.deliver(grant);
        asking.result();

        dropRecalls(cluster);
        cluster.put(THIRD, A, 2).result();

        assertHolderReads(cluster, expected);
    }

    /** The grantor's clock is as much faster than the holder's as leases allow, and then faster still. */
    @ParameterizedTest
    @CsvSource({"1.1, 2", "1.5, 1"})
    void termAllowsForClockRates(double grantorRate, int expected) {
        TransactionCluster cluster = start(Mutant.NONE);
        cluster.world.setClockRate(GRANTOR, grantorRate);
        cluster.lease(HOLDER, A);

        dropRecalls(cluster);
        cluster.put(THIRD, A, 2).result();

        assertHolderReads(cluster, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "CHECK_TERM_WITH_OLD_TIME, 1"})
    void pausedHolderNoticesEndOfTerm(Mutant mutant, int expected) {
        assertReadAfterPause(mutant, (world, duration) -> world.stall(HOLDER, duration), expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "IGNORE_SUSPENSION, 1"})
    void suspendedHolderNoticesEndOfTerm(Mutant mutant, int expected) {
        assertReadAfterPause(mutant, (world, duration) -> world.suspend(HOLDER, duration), expected);
    }

    private void assertReadAfterPause(Mutant mutant, BiConsumer<World, Duration> pause, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.lease(HOLDER, A);
        dropRecalls(cluster);

        pause.accept(cluster.world, Duration.ofSeconds(1));
        assertThat(cluster.put(THIRD, A, 2).latency()).isLessThan(Duration.ofMillis(400));

        assertHolderReads(cluster, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "REUSE_TERM_ID, 1"})
    void leaseEndsWithItsTerm(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.lease(HOLDER, A);
        cluster.world.run(GrantedLeases.TERM);
        dropRecalls(cluster);
        cluster.put(THIRD, A, 2).result();
        // The grantor abandons the term, and starts another one for the next lease.
        cluster.world.run(Duration.ofSeconds(3));

        cluster.lease(HOLDER, B);

        assertHolderReads(cluster, expected);
    }

    /** The key changes while the term has run out, and a request for another key could extend the term again. */
    @ParameterizedTest
    @CsvSource({"NONE, 2", "REVIVE_TERM_BEFORE_RELEASE, 1"})
    void idleTermIsExtendedOnlyAfterRelease(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.lease(HOLDER, A);
        cluster.world.run(GrantedLeases.TERM);
        dropRecalls(cluster);
        assertThat(cluster.put(THIRD, A, 2).latency()).isLessThan(MOMENT);

        for (int reads = 0; reads < 3; reads++) {
            cluster.get(HOLDER, B).result();
        }

        assertHolderReads(cluster, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "FORGET_TERMS_AT_RESTART, 1"})
    void restartedGrantorWaitsForItsTerms(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.lease(HOLDER, A);

        cluster.world.kill(GRANTOR);
        cluster.world.start(GRANTOR);
        cluster.put(THIRD, A, 2).result();

        assertHolderReads(cluster, expected);
    }

    /** The holder misses a ring change in which it loses the key, and the new replicas write without the grantor. */
    @ParameterizedTest
    @CsvSource({"NONE, false", "HAND_OVER_DURING_TERM, true", "RENEW_ACROSS_RINGS, true"})
    void leasesEndBeforePartitionMoves(Mutant mutant, boolean isStale) {
        ChangingCluster cluster = new ChangingCluster(
                3, SimulationProfile.QUICK_MOVES, Map.of(ChangingCluster.CACHE, ClusterScenario.CACHE), mutant);
        World world = cluster.world();
        List<Member> members = new ArrayList<>(cluster.ring().members());
        members.add(ChangingCluster.member(NEWCOMER));
        Ring next = RingPlanner.next(cluster.ring(), members);
        Key key = ChangingCluster.KEYS.stream()
                .filter(it -> ownersOf(next, it).contains(NEWCOMER))
                .findFirst()
                .orElseThrow();
        List<NodeId> owners = ownersOf(next, key);
        NodeId holder = world.nodes().stream()
                .filter(node -> !owners.contains(node))
                .findFirst()
                .orElseThrow();
        world.blockRingUpdates(holder);
        cluster.drop((to, message) ->
                to.equals(holder) && Envelopes.parts(message).stream().anyMatch(ReadLeaseRulesTest::endsLease));
        // The newcomer then copies from the two other replicas.
        world.cut(Set.of(holder), Set.of(NEWCOMER));

        world.start(NEWCOMER);
        BooleanSupplier hasJoined = () -> owners.stream()
                .map(world::ringOf)
                .allMatch(ring -> ring != null && ring.transition() == null && ring.member(NEWCOMER) != null);
        for (int reads = 0; !hasJoined.getAsBoolean(); reads++) {
            assertThat(reads).as("reads before the end of the ring change").isLessThan(2_000);
            cluster.read(holder, List.of(key), Consistency.QUORUM);
            world.runUntil(hasJoined, MOMENT);
        }
        assertThat(cluster.write(NEWCOMER, List.of(key), 1, Consistency.QUORUM)).containsExactly(key);

        assertThat(cluster.read(holder, List.of(key), Consistency.QUORUM))
                .containsExactly(isStale ? ChangingCluster.ABSENT : ChangingCluster.FAILED);
    }

    private static List<NodeId> ownersOf(Ring ring, Key key) {
        return ring.owners(ring.partitionOf(key.slot()), 3);
    }

    private static boolean endsLease(Message message) {
        return message instanceof PeerRequest
                || (message instanceof LeaseMessage it && it.body() instanceof LeaseMessage.Recall);
    }

    /** The clear has reached the partition of B, but only paused that of A. */
    @ParameterizedTest
    @CsvSource({"NONE, 0", "PREPARE_CLEAR_PAST_READ_LEASE, 1"})
    void clearIsAtomicForHolder(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant);
        cluster.put(THIRD, B, 1).result();
        cluster.lease(HOLDER, A);
        Key range = rangeTombstoneOf(cluster.ring, A);
        Hold tombstone = cluster.hold(sent -> sent.request() instanceof PeerRequest.Write && sent.isFor(range));
        Pending<Integer> clear = cluster.change(THIRD, A, new RegisterAction.Clear());
        tombstone.await();
        assertThat(cluster.get(THIRD, B).result()).isZero();

        Pending<Integer> read = cluster.get(HOLDER, A);
        cluster.world.run(MOMENT);
        tombstone.release();

        assertThat(read.result()).isEqualTo(expected);
        clear.result();
    }

    /** Two nodes hold leases from each other, and each receives its recall while a clear waits on it. */
    @ParameterizedTest
    @CsvSource({"NONE, false", "QUEUE_RECALL_BEHIND_CHANGES, true"})
    void recallNeverWaits(Mutant mutant, boolean isStalled) {
        TransactionCluster cluster = start(mutant);
        cluster.separate(THIRD, GRANTOR);
        cluster.world.run(DETECTION);
        cluster.lease(HOLDER, A);
        cluster.lease(GRANTOR, A);
        Hold recalls = cluster.hold(sent -> sent.is(LeaseMessage.Recall.class));
        Pending<Integer> clear = cluster.change(HOLDER, A, new RegisterAction.Clear());
        cluster.await(() -> recalls.size() == 2);

        recalls.release();

        assertThat(clear.latency().toMillis()).isBetween(isStalled ? 250L : 0, isStalled ? 400L : 50);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "HIDE_LEASED_READS_FROM_GRANTOR, 0"})
    void grantorCountsLeasedReads(Mutant mutant, int expected) {
        TransactionCluster cluster = start(mutant, SimulationProfile.BOUNDED);
        cluster.lease(HOLDER, A);
        cluster.world.run(MOMENT);
        int before = usesOnGrantor(cluster);

        assertThat(cluster.isReadLeased(HOLDER, A)).isTrue();
        assertThat(cluster.isReadLeased(HOLDER, A)).isTrue();
        cluster.world.run(MOMENT);

        assertThat(usesOnGrantor(cluster) - before).isEqualTo(expected);
    }

    private static int usesOnGrantor(TransactionCluster cluster) {
        Engine engine = cluster.engine(GRANTOR);
        return engine.store().shard(engine.shardOf(A).index()).uses().of(A).uses();
    }

    private TransactionCluster start(Mutant mutant) {
        return start(mutant, SimulationProfile.HINTS_ALONE);
    }

    /** Starts three nodes that store 1 under A, and cuts the holder off from the third. */
    private TransactionCluster start(Mutant mutant, SimulationProfile profile) {
        Mutant controlled = new Mutant("", new WithSlowDisk(mutant.mutation()));
        TransactionCluster cluster = new TransactionCluster(controlled, profile, 3, 16, number -> "zone" + number, 1);
        cluster.put(THIRD, A, 1).result();
        cluster.world.run(MOMENT);
        cluster.separate(HOLDER, THIRD);
        cluster.world.run(DETECTION);
        return cluster;
    }

    private static void dropRecalls(TransactionCluster cluster) {
        cluster.hold(sent -> sent.is(LeaseMessage.Recall.class));
    }

    private static void assertHolderReads(TransactionCluster cluster, int expected) {
        assertThat(cluster.get(HOLDER, A).result()).isEqualTo(expected);
        assertThat(cluster.world.violations()).isEmpty();
    }

    static Key rangeTombstoneOf(Ring ring, Key key) {
        int partition = ring.partitionOf(key.slot());
        return RangeTombstone.key(key.cache(), ring.firstSlot(partition), ring.lastSlot(partition));
    }

    /** Delays one read or write of the grantor's storage. */
    private static final class SlowDisk {
        private final List<Runnable> delayed = new ArrayList<>();
        private boolean delaysRead;
        private boolean delaysWrite;

        /** Delays the result of the next read, which still finds the cell from when it has started. */
        void delayNextRead() {
            delaysRead = true;
        }

        void delayNextWrite() {
            delaysWrite = true;
        }

        boolean isDelaying() {
            return !delayed.isEmpty();
        }

        void resume(TransactionCluster cluster) {
            cluster.world.runInProcess(GRANTOR, _ -> delayed.removeFirst().run());
        }

        Storage wrap(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void read(Key key, Consumer<ReadOutcome> callback) {
                    super.read(key, delaysRead ? outcome -> delayed.add(() -> callback.accept(outcome)) : callback);
                    delaysRead = false;
                }

                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    if (delaysWrite) {
                        delaysWrite = false;
                        delayed.add(() -> super.write(key, cell, durability, callback));
                    } else {
                        super.write(key, cell, durability, callback);
                    }
                }
            };
        }
    }

    /** Installs {@link #grantorDisk}, and passes on the hooks that the mutants of these tests use. */
    private final class WithSlowDisk extends Mutation {
        private final Mutation mutation;
        private boolean isGrantor;

        WithSlowDisk(Mutation mutation) {
            this.mutation = mutation;
        }

        @Override
        Mutation forNewProcess() {
            return new WithSlowDisk(mutation.forNewProcess());
        }

        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
            isGrantor = environment.id().equals(GRANTOR);
            return mutation.mutateEnvironment(environment, process);
        }

        @Override
        Storage mutateStorage(Storage storage) {
            return isGrantor ? grantorDisk.wrap(storage) : storage;
        }

        @Override
        HeldLeases mutateHeldLeases(HeldLeases leases) {
            return mutation.mutateHeldLeases(leases);
        }

        @Override
        GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
            return mutation.mutateGrantedLeases(leases);
        }

        @Override
        PaxosPromises mutatePromises(PaxosPromises promises) {
            return mutation.mutatePromises(promises);
        }

        @Override
        Clock mutateClock(Clock cluster, Clock system) {
            return mutation.mutateClock(cluster, system);
        }

        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            return mutation.mutatePeerRequest(request, rings);
        }

        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            mutation.mutatePeerReply(request, reply, storage, callback);
        }
    }
}
