package io.murmur.quorum;

import static io.murmur.quorum.Layouts.node;
import static io.murmur.quorum.Layouts.nodes;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how a coordinator, node 1, handles joint rings and ring changes during a request. */
class RingChangeTest {

    private static final NodeId FOURTH = node(4);
    private static final NodeId FIFTH = node(5);
    private static final List<Member> MEMBERS = Layouts.members(6);
    private static final Cell.Live OLDER = live(WALL_MILLIS, "older");
    private static final Cell.Live NEWER = live(WALL_MILLIS + 1, "newer");

    /** The ring before node 4 replaces node 3. */
    private static final Ring BEFORE = Layouts.owning(1, MEMBERS, nodes(1, 2, 3));

    private static final Ring JOINT = Layouts.moving(2, MEMBERS, nodes(1, 2, 3), nodes(1, 2, 4));
    private static final Ring AFTER = Layouts.owning(3, MEMBERS, nodes(1, 2, 4));

    private final ShardTestBench bench = new ShardTestBench(JOINT);

    @Test
    void jointQuorumReadPrefersReplicasInBothLists() {
        bench.get(Consistency.QUORUM);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(SECOND);
        assertThat(bench.lastTo(SECOND, ReadDigest.class).epoch()).isEqualTo(2);
        bench.respond(SECOND, null);
        assertThat(bench.result()).isEqualTo(new Value(null, null, 2));
    }

    @Test
    void jointReadAtOneUsesOneReplicaInBothLists() {
        bench.get(Consistency.ONE);

        assertThat(bench.result()).isEqualTo(new Value(null, null, 1));
        assertThat(bench.sent).isEmpty();
    }

    /** The local replica is nearer, but it is leaving, so using it would require a second replica. */
    @Test
    void leavingReplicaReadsFromRemainingReplica() {
        ShardTestBench going = new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(1, 2, 3), nodes(2, 3, 4)));

        going.get(Consistency.ONE);

        assertThat(going.sent).hasSize(1).extracting(ShardTestBench.Sent::to).isSubsetOf(SECOND, THIRD);
        assertThat(going.storage.reads).isZero();
    }

    @Test
    void readAtOneQueriesOldAndNewOwnersWhenDisjoint() {
        ShardTestBench disjoint = new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(2, 3), nodes(4, 5)));

        disjoint.get(Consistency.ONE);

        assertThat(disjoint.sent).hasSize(2);
        NodeId current = disjoint.sent.stream()
                .map(ShardTestBench.Sent::to)
                .filter(nodes(2, 3)::contains)
                .findFirst()
                .orElseThrow();
        NodeId next = disjoint.sent.stream()
                .map(ShardTestBench.Sent::to)
                .filter(nodes(4, 5)::contains)
                .findFirst()
                .orElseThrow();
        disjoint.respond(next, null);
        assertThat(disjoint.replies).as("the next owners alone").isEmpty();
        disjoint.respond(current, null);
        assertThat(disjoint.result(Value.class).responses()).isEqualTo(2);
    }

    @Test
    void jointReadReplacesRejectingReplicaInBothLists() {
        bench.get(Consistency.QUORUM);

        bench.reject(SECOND, new Failure.Overloaded("there"));

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(SECOND, THIRD, FOURTH);
        bench.respond(FOURTH, null);
        assertThat(bench.replies).isEmpty();
        bench.respond(THIRD, null);
        assertThat(bench.result(Value.class).responses()).isEqualTo(3);
    }

    @Test
    void readHedgesAmongOldAndNewOwners() {
        for (int i = 0; i < 40; i++) {
            bench.get(Consistency.ONE);
        }
        bench.replies.clear();
        bench.get(Consistency.QUORUM);

        bench.advance(Duration.ofMillis(51));

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(SECOND, THIRD, FOURTH);
        bench.respond(THIRD, null);
        bench.respond(FOURTH, null);
        assertThat(bench.result(Value.class).responses()).isEqualTo(3);
        assertThat(bench.shard.statistics().get(QuorumCounter.HEDGES)).isEqualTo(2);
    }

    @Test
    void jointReadIsUnavailableIfEitherListLacksQuorum() {
        ShardTestBench disjoint = new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(1, 2, 3), nodes(1, 4, 5)));
        disjoint.dead.addAll(nodes(4, 5));

        disjoint.get(Consistency.QUORUM);
        disjoint.advancePastGracePeriod();

        assertThat(disjoint.failure(Failure.Unavailable.class)).isEqualTo(new Failure.Unavailable(1, 2));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void writeNeedsQuorumOfOldAndNewOwners(Consistency.Named level) {
        ShardTestBench disjoint =
                new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(1, 2, 3), nodes(4, 5, 6))).warmUp();
        disjoint.put("value", level);
        assertThat(disjoint.sent).as("all remote replicas").hasSize(5);

        disjoint.promiseIfAsked(SECOND, FOURTH, FIFTH);
        disjoint.acknowledge(SECOND);
        disjoint.acknowledge(THIRD);
        disjoint.acknowledge(FOURTH);
        assertThat(disjoint.replies).as("one of the next owners").isEmpty();
        disjoint.acknowledge(FIFTH);

        Written written = disjoint.result(Written.class);
        assertThat(written.acknowledged()).isGreaterThanOrEqualTo(written.required());
        assertThat(written.required()).isEqualTo(2);
    }

    @Test
    void nextOwnersAloneCannotCompleteWrite() {
        ShardTestBench disjoint = new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(1, 2, 3), nodes(4, 5, 6)));
        disjoint.storage.isSlow = true;
        disjoint.put("value", Consistency.ONE);

        nodes(4, 5, 6).forEach(disjoint::acknowledge);

        assertThat(disjoint.replies).isEmpty();
        disjoint.storage.catchUp();
        assertThat(disjoint.result()).isInstanceOf(Written.class);
    }

    @Test
    void timeoutReportsOwnerSetFurthestFromQuorum() {
        ShardTestBench disjoint = new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(1, 2, 3), nodes(4, 5, 6)));
        disjoint.put("value", Consistency.TWO);
        disjoint.acknowledge(SECOND);
        disjoint.acknowledge(THIRD);

        disjoint.advance(Duration.ofSeconds(1));

        assertThat(disjoint.failure(Failure.Timeout.class)).isEqualTo(new Failure.Timeout(0, 2, Effect.UNKNOWN));
    }

    /** The next read may use the old, joint or new ring, and must find the returned cell in each case. */
    @Test
    void readRepairReachesOldAndNewOwners() {
        for (List<NodeId> order : List.of(nodes(2, 3, 4), nodes(4, 3, 2))) {
            ShardTestBench disjoint = new ShardTestBench(Layouts.moving(2, MEMBERS, nodes(1, 2), nodes(3, 4)));
            disjoint.storage.held.put(ShardTestBench.KEY, NEWER);
            disjoint.get(Consistency.QUORUM);
            order.forEach(owner -> disjoint.respond(owner, OLDER));

            for (NodeId owner : order) {
                assertThat(disjoint.replies).as("before " + owner).isEmpty();
                assertThat(disjoint.lastTo(owner, Write.class).cell()).isEqualTo(NEWER);
                disjoint.acknowledge(owner);
            }

            assertThat(disjoint.result()).isEqualTo(new Value(NEWER, NEWER.version(), 4));
        }
    }

    @Test
    void jointRepairReplacesRejectingReplicaInBothLists() {
        bench.storage.held.put(ShardTestBench.KEY, NEWER);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, OLDER);

        bench.reject(SECOND, new Failure.StorageFailed("disk full", Effect.UNKNOWN));

        bench.acknowledge(THIRD);
        assertThat(bench.replies).isEmpty();
        bench.acknowledge(FOURTH);
        assertThat(bench.value()).isEqualTo("newer");
    }

    /** Nodes 3 and 4 replace nodes 1 and 2 in the local region. The other region is unchanged. */
    @Test
    void localQuorumNeedsLocalMajorityOfOldAndNewOwners() {
        List<Member> two = Layouts.members(4, 3);
        ShardTestBench wide = new ShardTestBench(Layouts.moving(2, two, nodes(1, 2, 5, 6, 7), nodes(3, 4, 5, 6, 7)));
        wide.put("value", Consistency.LOCAL_QUORUM);

        nodes(5, 6, 7).forEach(wide::acknowledge);
        wide.acknowledge(SECOND);
        wide.acknowledge(THIRD);
        assertThat(wide.replies).as("both owners, and one of two next owners").isEmpty();
        wide.acknowledge(FOURTH);

        assertThat(wide.result(Written.class).required()).isEqualTo(2);
    }

    @Test
    void eachQuorumNeedsEveryRegionOfOldAndNewOwners() {
        List<Member> two = Layouts.members(2, 4);
        ShardTestBench wide = new ShardTestBench(Layouts.moving(2, two, nodes(1, 2, 3, 4), nodes(1, 2, 5, 6)));
        wide.put("value", Consistency.EACH_QUORUM);

        wide.acknowledge(SECOND);
        wide.acknowledge(FIFTH);
        wide.acknowledge(node(6));
        wide.acknowledge(THIRD);
        assertThat(wide.replies).as("one of two owners in the other region").isEmpty();
        wide.acknowledge(FOURTH);

        assertThat(wide.result(Written.class).required()).isEqualTo(4);
    }

    @Test
    void reroutesWriteAfterStaleRingRejection() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.put("value", Consistency.TWO);
        Cell written = moving.lastTo(SECOND, Write.class).cell();

        moving.rejectAsStale(SECOND, 2);
        moving.rejectAsStale(THIRD, 2);
        assertThat(moving.replies).as("waiting for the newer ring").isEmpty();
        assertThat(moving.askedForRing).containsExactlyInAnyOrder(SECOND, THIRD);
        moving.adopt(JOINT);

        Write again = moving.lastTo(FOURTH, Write.class);
        assertThat(again.epoch()).isEqualTo(2);
        assertThat(again.cell()).isEqualTo(written);
        moving.acknowledge(SECOND);
        assertThat(moving.result(Written.class).version()).isEqualTo(written.version());
        assertThat(moving.shard.statistics().get(QuorumCounter.REROUTES)).isEqualTo(1);
        assertThat(moving.shard.statistics().get(QuorumCounter.RESTAMPS)).isZero();
        assertNoPendingWork(moving);
    }

    @Test
    void reroutesReadAfterStaleRingRejection() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.get(Consistency.QUORUM);

        moving.rejectAsStale(SECOND, 2);
        moving.rejectAsStale(THIRD, 2);
        assertThat(moving.replies).isEmpty();
        moving.adopt(JOINT);

        assertThat(moving.lastTo(SECOND, ReadDigest.class).epoch()).isEqualTo(2);
        moving.respond(SECOND, OLDER);
        moving.respond(SECOND, moving.lastTo(SECOND, Read.class), OLDER);
        assertThat(moving.value()).isEqualTo("older");
        assertNoPendingWork(moving);
    }

    @Test
    void restartsReadWhenRepairIsRejectedAsStale() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.storage.held.put(ShardTestBench.KEY, NEWER);
        moving.get(Consistency.QUORUM);
        moving.respond(SECOND, OLDER);
        moving.rejectAsStale(SECOND, 2);
        moving.rejectAsStale(THIRD, 2);
        assertThat(moving.replies).isEmpty();

        moving.adopt(JOINT);

        assertThat(moving.lastTo(SECOND, PeerRequest.class)).isInstanceOf(ReadDigest.class);
        moving.respond(SECOND, NEWER);
        assertThat(moving.value()).isEqualTo("newer");
        assertNoPendingWork(moving);
    }

    @Test
    void repairFailsAtDeadlineIfNewerRingNeverArrives() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.storage.held.put(ShardTestBench.KEY, NEWER);
        moving.get(Consistency.QUORUM);
        moving.respond(SECOND, OLDER);
        moving.rejectAsStale(SECOND, 7);
        moving.rejectAsStale(THIRD, 7);

        moving.advance(Duration.ofMillis(500));

        assertThat(moving.failure(Failure.StaleRing.class)).isEqualTo(new Failure.StaleRing(7, Effect.NONE));
        assertNoPendingWork(moving);
    }

    /** Rerouting does not wait for a stale-ring rejection. */
    @Test
    void ringChangeReroutesRequestsImmediatelyInOrder() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.storage.isSlow = true;
        for (int i = 0; i < 50; i++) {
            moving.put("value " + i, Consistency.TWO);
        }
        moving.get(Consistency.QUORUM);
        moving.sent.clear();

        moving.adopt(JOINT);

        assertThat(moving.sentTo(FOURTH, Write.class))
                .hasSize(50)
                .extracting(Write::id)
                .isSorted();
        assertThat(moving.lastTo(SECOND, ReadDigest.class).epoch()).isEqualTo(2);
        assertThat(moving.replies).isEmpty();
    }

    /** An acknowledgement under the previous ring proves nothing about the next owners. */
    @Test
    void ignoresRepliesFromBeforeRingChange() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.storage.isSlow = true;
        moving.put("value", Consistency.TWO);
        moving.get(Consistency.QUORUM);
        Write previousWrite = moving.lastTo(SECOND, Write.class);
        ReadDigest previousRead = moving.lastTo(SECOND, ReadDigest.class);
        moving.adopt(JOINT);

        for (NodeId owner : List.of(SECOND, THIRD, FOURTH)) {
            moving.calls.receive(owner, new PeerReply.WriteReply(previousWrite.id(), 1, null));
            moving.respond(owner, previousRead, null);
        }
        moving.storage.catchUp();

        assertThat(moving.replies).isEmpty();
        moving.acknowledge(SECOND);
        assertThat(moving.replies).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"THREE", "ALL"})
    void doesNotCombineAcksAcrossRings(Consistency.Named level) {
        ShardTestBench moving = new ShardTestBench(BEFORE).warmUp();
        moving.put("value", level);
        moving.acknowledge(SECOND);
        moving.adoptAndWait(JOINT);

        moving.promiseIfAsked(SECOND, THIRD, FOURTH);
        moving.acknowledge(THIRD);
        moving.acknowledge(FOURTH);

        assertThat(moving.replies)
                .as("node 2 has acknowledged only the previous round")
                .isEmpty();
        moving.acknowledge(SECOND);
        assertThat(moving.result(Written.class).acknowledged()).isEqualTo(3);
    }

    @Test
    void doesNotRerouteIfPartitionIsUnchanged() {
        bench.put("value", Consistency.THREE);
        bench.get(Consistency.QUORUM);
        int sent = bench.sent.size();

        bench.adopt(later(5, JOINT));

        assertThat(bench.sent).hasSize(sent);
        bench.acknowledge(SECOND);
        bench.acknowledge(THIRD);
        bench.acknowledge(FOURTH);
        bench.respond(SECOND, bench.lastTo(SECOND, ReadDigest.class), null);
        assertThat(bench.replies).hasSize(1);
    }

    /** The partition is unchanged in the newer ring, so rerouting cannot help. */
    @ParameterizedTest
    @EnumSource(names = {"THREE", "ALL"})
    void staleRejectionIsFinalIfNewerRingLeavesPartitionUnchanged(Consistency.Named level) {
        bench.put("value", level);
        bench.promiseIfAsked(SECOND, THIRD, FOURTH);
        bench.rejectAsStale(SECOND, 5);
        assertThat(bench.replies).isEmpty();

        bench.adopt(later(5, JOINT));

        assertThat(bench.failure(Failure.StaleRing.class)).isEqualTo(new Failure.StaleRing(5, Effect.UNKNOWN));
        assertNoPendingWork(bench);
    }

    @Test
    void staleRejectionWithoutNewerEpochFailsImmediately() {
        bench.get(Consistency.ALL);

        bench.rejectAsStale(SECOND, 2);

        assertThat(bench.failure(Failure.StaleRing.class).epoch()).isEqualTo(2);
        assertThat(bench.askedForRing).isEmpty();
    }

    @Test
    void fetchesRingWhenReplyHasNewerEpoch() {
        bench.receive(FIFTH, new PeerReply.ReadReply(12345, 2, null));
        assertThat(bench.askedForRing).isEmpty();

        bench.receive(FIFTH, new PeerReply.ReadReply(12345, 3, null));

        assertThat(bench.askedForRing).containsExactly(FIFTH);
    }

    /** A rejection makes the quorum impossible after the ring is installed, but before the shard is notified. */
    @Test
    void requestSurvivesDelayedRingNotification() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.put("value", Consistency.THREE);
        moving.get(Consistency.ALL);
        Write write = moving.lastTo(SECOND, Write.class);
        ReadDigest read = moving.lastTo(SECOND, ReadDigest.class);
        for (PeerRequest request : List.of(write, read)) {
            moving.reject(SECOND, request, new Failure.StaleRing(2, Effect.NONE));
        }

        moving.ring = JOINT;
        moving.reject(THIRD, write, new Failure.Overloaded("there"));
        moving.reject(THIRD, read, new Failure.Overloaded("there"));

        assertThat(moving.replies).isEmpty();
        assertThat(moving.lastTo(FOURTH, Write.class).epoch()).isEqualTo(2);
        assertThat(moving.lastTo(FOURTH, ReadDigest.class).epoch()).isEqualTo(2);
        moving.shard.ringChanged();
        assertThat(moving.sentTo(FOURTH, PeerRequest.class)).as("no third time").hasSize(2);
    }

    @Test
    void repairSurvivesDelayedRingNotification() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.storage.held.put(ShardTestBench.KEY, NEWER);
        moving.get(Consistency.QUORUM);
        moving.respond(SECOND, OLDER);
        moving.rejectAsStale(SECOND, 2);

        moving.ring = JOINT;
        moving.reject(THIRD, new Failure.Overloaded("there"));

        assertThat(moving.replies).isEmpty();
        assertThat(moving.lastTo(SECOND, ReadDigest.class).epoch()).isEqualTo(2);
    }

    /** Otherwise repeated ring changes alone could fail a contended write. */
    @Test
    void reroutesDoNotCountTowardsRestampLimit() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.put("value", Consistency.THREE);
        for (int epoch = 2; epoch < 30; epoch++) {
            moving.adopt(Layouts.atEpoch(epoch, BEFORE));
        }

        moving.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));

        assertThat(moving.replies).isEmpty();
        moving.acknowledge(SECOND);
        moving.acknowledge(THIRD);
        assertThat(moving.result()).isInstanceOf(Written.class);
    }

    /** Clients may still use the departed node, and the default level is region-local. */
    @Test
    void departedNodeStillKnowsItsRegion() {
        List<Member> stay = MEMBERS.subList(1, 6);
        ShardTestBench leaving = new ShardTestBench(BEFORE);
        leaving.shard.ringChanged();
        leaving.adopt(Layouts.owning(3, stay, nodes(2, 3, 4)));

        leaving.put("value", Consistency.LOCAL_QUORUM);
        leaving.promiseIfAsked(SECOND, THIRD);
        leaving.acknowledge(SECOND);
        leaving.acknowledge(THIRD);

        assertThat(leaving.result(Written.class).acknowledged()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void reroutedRequestKeepsDeadline(Consistency.Named level) {
        ShardTestBench moving = new ShardTestBench(BEFORE).warmUp();
        moving.get(Consistency.QUORUM);
        moving.put("value", level);
        moving.advance(Duration.ofMillis(400));
        moving.adopt(JOINT);

        moving.advance(Duration.ofMillis(100));
        assertThat(moving.replies).as("the read").hasSize(1);
        moving.advance(Duration.ofMillis(500));

        assertThat(moving.replies).hasSize(2);
        assertNoPendingWork(moving);
    }

    @Test
    void restampsSupersededWriteWhenRerouting() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.put("value", Consistency.TWO);
        Version greater = ShardTestBench.version(WALL_MILLIS + 300, SECOND);
        moving.supersede(SECOND, greater);

        moving.adopt(JOINT);

        assertThat(moving.lastTo(FOURTH, Write.class).cell().version().isAfter(greater))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void requestSurvivesCompleteRingTransition(Consistency.Named level) {
        ShardTestBench moving = new ShardTestBench(BEFORE).warmUp();
        moving.put("value", level);
        moving.adoptAndWait(JOINT);
        moving.adopt(later(3, JOINT));
        moving.adopt(Layouts.atEpoch(4, AFTER));
        moving.sent.clear();

        moving.calls.receive(THIRD, new PeerReply.WriteReply(1, 4, null));
        moving.adopt(Layouts.atEpoch(5, AFTER));
        moving.promiseIfAsked(FOURTH);
        moving.acknowledge(FOURTH);

        assertThat(moving.sentTo(THIRD, PeerRequest.Store.class))
                .as("no owner any more")
                .isEmpty();
        assertThat(moving.lastTo(FOURTH, PeerRequest.Store.class).epoch()).isEqualTo(5);
        assertThat(moving.result()).isInstanceOf(Written.class);
        assertNoPendingWork(moving);
    }

    /** The ring source has the new ring before the shard is notified. */
    @Test
    void localReplicaRejectsRequestOfPreviousRing() {
        ShardTestBench moving = new ShardTestBench(BEFORE);
        moving.dead.add(THIRD);
        moving.get(Consistency.QUORUM);
        moving.respond(SECOND, moving.lastTo(SECOND, ReadDigest.class), NEWER);
        moving.ring = AFTER;
        moving.respond(SECOND, moving.lastTo(SECOND, Read.class), NEWER);

        assertThat(moving.storage.held).as("no repair under the previous ring").isEmpty();
        assertThat(moving.lastTo(SECOND, ReadDigest.class).epoch()).isEqualTo(3);
    }

    @Test
    void reroutesProposalAfterStaleRingRejectionAndIgnoresItsLateAcks() {
        ShardTestBench moving = new ShardTestBench(BEFORE).warmUp();
        moving.put("first", Consistency.QUORUM);
        moving.put("second", Consistency.QUORUM);
        moving.rejectAsStale(SECOND, 2);
        moving.rejectAsStale(THIRD, 2);

        moving.adopt(JOINT);
        nodes(2, 3).forEach(moving::acknowledge);
        assertThat(moving.replies).isEmpty();
        moving.respond(SECOND, null);
        moving.acknowledge(SECOND);

        assertThat(moving.shard.statistics().get(QuorumCounter.WRITES)).isEqualTo(2);
        assertThat(moving.lastTo(FOURTH, PeerRequest.Accept.class).epoch()).isEqualTo(2);
        assertNoPendingWork(moving);
        assertThat(moving.hints.valuesFor(FOURTH)).containsExactly("second");
    }

    /** Returns a copy with a newer ring epoch and unchanged partition epochs. */
    private static Ring later(long epoch, Ring ring) {
        return new Ring(
                epoch,
                ring.partitions(),
                ring.replicas(),
                ring.members(),
                Collections.nCopies(ring.partitions(), ring.owners(0)),
                ring.voters(),
                Collections.nCopies(ring.partitions(), ring.ownershipEpoch(0)),
                ring.transition());
    }

    private static void assertNoPendingWork(ShardTestBench bench) {
        assertThat(bench.shard.pendingCalls()).isZero();
        // Late acknowledgements are awaited until the write deadline.
        bench.advance(Duration.ofSeconds(1));
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    private static void proposeIncrement(ShardTestBench bench) {
        bench.submit(new ClientRequest.AtomicUpdate(
                1, 1, bench.inFiveSeconds(), ShardTestBench.KEY, new AtomicOperation.Increment(1, 0)));
        bench.promise(SECOND, null);
        bench.rejectAsStale(THIRD, JOINT.epoch());
    }

    @Test
    void rejectedRequestIsReroutedWheneverTheNewRingIsPublished() {
        Map<String, Consumer<ShardTestBench>> requests = Map.of(
                "read",
                it -> it.get(Consistency.ALL),
                "read repair",
                it -> {
                    it.storage.held.put(ShardTestBench.KEY, NEWER);
                    it.get(Consistency.ALL);
                    it.respond(SECOND, null);
                    it.respond(THIRD, null);
                },
                "plain write",
                it -> it.put("value", Consistency.THREE),
                "write",
                it -> it.warmUp().put("value", Consistency.ALL),
                "atomic operation",
                RingChangeTest::proposeIncrement,
                "atomic operation in two phases",
                it -> proposeIncrement(it.withoutNearReplica()));
        requests.forEach((name, start) -> {
            for (int reads = 0; reads < 10; reads++) {
                ShardTestBench behind = new ShardTestBench(BEFORE);
                start.accept(behind);
                AtomicInteger readsLeft = new AtomicInteger(reads);
                behind.onRingRead = () -> behind.ring = readsLeft.getAndDecrement() == 0 ? JOINT : behind.ring;

                behind.rejectAsStale(SECOND, JOINT.epoch());
                behind.adopt(JOINT);

                assertThat(behind.replies)
                        .as("%s, new ring after %d reads", name, reads)
                        .isEmpty();
                assertThat(behind.sentTo(FOURTH, PeerRequest.class)).as(name).isNotEmpty();
            }
        });
    }
}
