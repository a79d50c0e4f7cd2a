package io.murmur.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.gossip.GossipFixture.FakePeer;
import io.murmur.model.NodeId;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.GossipMessage.Ack;
import io.murmur.peer.GossipMessage.Ack2;
import io.murmur.peer.GossipMessage.Ping;
import io.murmur.peer.GossipMessage.PingRequest;
import io.murmur.peer.GossipMessage.Pong;
import io.murmur.peer.GossipMessage.Syn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the messages and listener events of one gossiper. Node 1 is the local node. */
class GossiperTest {

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    private final GossipFixture fixture = new GossipFixture();

    // ---- state propagation

    @Test
    void discoveredNodeBecomesAliveAfterFirstReply() {
        FakePeer two = fixture.addUnknownPeer(2);
        silence(two);
        fixture.introduce(two);

        assertThat(fixture.events).containsExactly("learned 2 UP");
        assertThat(fixture.gossiper.isAlive(two.node)).isFalse();
        resume(two);
        fixture.advanceSeconds(2);

        assertThat(fixture.events).containsExactly("learned 2 UP", "alive 2");
        assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
    }

    @Test
    void nodeKnownOnlyIndirectlyIsNotAlive() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer gone = new FakePeer(3);

        fixture.sendFrom(two, new Ack2(0, List.of(), List.of(gone.state())));
        fixture.advanceSeconds(30);

        assertThat(fixture.events).contains("learned 3 UP").doesNotContain("alive 3", "dead 3");
        assertThat(fixture.liveness(gone)).isEqualTo(LivenessState.DEAD);
    }

    @Test
    void fetchesChangedAttributesAndNotifiesListener() {
        FakePeer two = fixture.addLivePeer(2);
        two.status = EndpointStatus.LEAVING;
        two.version++;

        fixture.advanceSeconds(1);

        assertThat(fixture.events).endsWith("learned 2 LEAVING");
        assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
    }

    @Test
    void findsSilentNodeBeforeTheFailureDetector() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        List<Set<PingRoute>> results = new ArrayList<>();

        fixture.gossiper.findSilent(List.of(two.node, three.node), Duration.ofSeconds(2), results::add);
        fixture.advanceSeconds(1);
        assertThat(results).containsExactly(Set.of());

        silence(three);
        fixture.gossiper.findSilent(List.of(two.node, three.node), Duration.ofSeconds(2), results::add);
        fixture.advanceSeconds(2);
        assertThat(results)
                .containsExactly(
                        Set.of(),
                        Set.of(
                                new PingRoute(three.node, three.node),
                                new PingRoute(two.node, three.node),
                                new PingRoute(three.node, two.node)));
        assertThat(fixture.gossiper.isAlive(three.node)).isTrue();
    }

    @Test
    void heartbeatDoesNotTransferAttributes() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.sent.clear();

        fixture.advanceSeconds(20);

        assertThat(fixture.sent(Ack.class, two))
                .isNotEmpty()
                .allSatisfy(ack -> assertThat(ack.requests()).isEmpty())
                .allSatisfy(ack -> assertThat(ack.states()).isEmpty());
        assertThat(fixture.sent(Ack2.class, two)).isEmpty();
    }

    @Test
    void sendsLocalStateToOutdatedPeer() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.gossiper.update(attributes -> attributes.withLoad(stored(77)));
        EndpointDigest stale = new EndpointDigest(fixture.self.node, GossipFixture.GENERATION, 0, 1, 1);
        fixture.sent.clear();

        fixture.sendFrom(two, new Syn(5, List.of(two.digest(), stale)));

        Ack ack = fixture.sent(Ack.class, two).getFirst();
        assertThat(ack.id()).isEqualTo(5);
        assertThat(ack.states()).containsExactly(fixture.gossiper.localState());
        assertThat(ack.states().getFirst().attributes().load()).isEqualTo(stored(77));
    }

    @Test
    void sendsRequestedStates() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        fixture.sent.clear();

        fixture.sendFrom(
                two,
                new Ack(9, List.of(two.digest()), List.of(three.node, fixture.self.node, new NodeId(8, 8)), List.of()));

        assertThat(fixture.sent(Ack2.class, two).getFirst().states())
                .extracting(state -> state.digest().node())
                .containsExactly(three.node, fixture.self.node);
    }

    @Test
    void publishesChangedLoadEveryFourSeconds() {
        assertThat(countLoadUpdates(60)).isBetween(14L, 15L);
        assertThat(fixture.gossiper.localState().attributes().load().storedBytes())
                .isBetween(55L, 60L);

        long version = fixture.gossiper.localState().digest().version();
        fixture.advanceSeconds(60);
        assertThat(fixture.gossiper.localState().digest().version()).isLessThanOrEqualTo(version + 1);
    }

    @Test
    void publishesLoadLessOftenInLargeCluster() {
        for (int number = 2; number < 302; number++) {
            fixture.introduce(fixture.addUnknownPeer(number));
        }
        fixture.advanceSeconds(2);

        assertThat(countLoadUpdates(60)).isBetween(3L, 4L);
    }

    /** Changes the load every second, and returns how many updates were published. */
    private long countLoadUpdates(int seconds) {
        long version = fixture.gossiper.localState().digest().version();
        for (int i = 1; i <= seconds; i++) {
            fixture.gossiper.load(stored(i));
            fixture.advanceSeconds(1);
        }
        return fixture.gossiper.localState().digest().version() - version;
    }

    private static EndpointLoad stored(long bytes) {
        return new EndpointLoad(bytes, 0, 0, 0, 0, null);
    }

    // ---- generations

    @Test
    void rejectsGenerationThatCouldOverflow() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer overflowing = fixture.addUnknownPeer(3);
        overflowing.sendsGossip = false;
        overflowing.generation = EndpointTable.MAX_GENERATION + 1;

        fixture.introduce(overflowing);
        fixture.sendFrom(two, new Syn(0, List.of(overflowing.digest())));
        two.generation = overflowing.generation;
        fixture.introduce(two);

        assertThat(fixture.gossiper.endpoint(overflowing.node)).isNull();
        assertThat(fixture.sent(Ack.class, two).getLast().requests()).isEmpty();
        assertThat(fixture.digest(two).generation()).isEqualTo(GossipFixture.GENERATION);
    }

    @Test
    void acceptsNodeThatOnceStartedWithItsClockAYearAhead() {
        FakePeer two = fixture.addUnknownPeer(2);
        two.generation = GossipFixture.WALL_MILLIS + 365 * DAY_MILLIS;

        fixture.introduce(two);

        assertThat(fixture.gossiper.endpoint(two.node)).isNotNull();
    }

    @Test
    void reportsRestartAndAcceptsResetHeartbeat() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.advanceSeconds(100);
        two.generation += 50;
        two.heartbeat = 1;

        fixture.advanceSeconds(3);

        assertThat(fixture.events).contains("restarted 2 50");
        assertThat(fixture.digest(two).generation()).isEqualTo(GossipFixture.GENERATION + 50);
        assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
    }

    @Test
    void ignoresOlderGenerationWithHigherHeartbeat() {
        FakePeer two = fixture.addLivePeer(2);
        two.sendsGossip = false;
        EndpointDigest ghost = new EndpointDigest(two.node, GossipFixture.GENERATION - 5, 1_000_000, 9, 50);

        fixture.sendFrom(two, new Syn(0, List.of(ghost)));
        EndpointAttributes last = two.state().attributes();
        fixture.sendFrom(
                two,
                new Ack2(0, List.of(), List.of(new EndpointState(ghost, last.withStatus(EndpointStatus.LEAVING)))));

        assertThat(fixture.gossiper.endpoint(two.node)).isEqualTo(two.state());
    }

    @Test
    void raisesGenerationWhenPeersKnowHigherOne() {
        FakePeer two = fixture.addLivePeer(2);

        fixture.sendFrom(
                two,
                new Syn(0, List.of(new EndpointDigest(fixture.self.node, GossipFixture.GENERATION + 10, 5, 5, 1))));

        assertThat(fixture.events).endsWith("raised 11");
        assertThat(fixture.gossiper.localState().digest().generation()).isEqualTo(GossipFixture.GENERATION + 11);
    }

    // ---- the ring

    @Test
    void reportsNewerRingUntilAdopted() {
        FakePeer two = fixture.addLivePeer(2);
        two.ringEpoch = 5;
        fixture.advanceSeconds(3);
        long notifications =
                fixture.events.stream().filter("ring 5 at 2"::equals).count();
        fixture.gossiper.ringEpoch(5);
        fixture.events.clear();
        fixture.advanceSeconds(3);

        assertThat(notifications).isGreaterThanOrEqualTo(3);
        assertThat(fixture.events).isEmpty();
    }

    @Test
    void relayedDigestIdentifiesNodeWithNewerRing() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        three.sendsGossip = false;
        three.heartbeat += 5;
        three.ringEpoch = 9;

        fixture.sendFrom(two, new Syn(0, List.of(two.digest(), three.digest())));

        assertThat(fixture.events).endsWith("ring 9 at 3");
    }

    @Test
    void localEpochNeverDecreases() {
        fixture.gossiper.ringEpoch(7);
        fixture.gossiper.ringEpoch(3);

        assertThat(fixture.gossiper.localState().digest().ringEpoch()).isEqualTo(7);
    }

    // ---- removal

    @Test
    void ignoresRemovedNodeDuringQuarantine() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        three.sendsGossip = false;
        fixture.gossiper.remove(three.node);
        fixture.events.clear();

        for (int i = 0; i < 59; i++) {
            fixture.introduce(three);
            fixture.sendFrom(two, new Syn(0, List.of(two.digest(), three.digest())));
            fixture.advanceSeconds(1);
        }

        assertThat(fixture.gossiper.endpoint(three.node)).isNull();
        assertThat(fixture.gossiper.isAlive(three.node)).isFalse();
        assertThat(fixture.events).isEmpty();
    }

    @Test
    void doesNotRequestStateOfQuarantinedNode() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        three.sendsGossip = false;
        fixture.gossiper.remove(three.node);
        fixture.sent.clear();

        fixture.sendFrom(two, new Syn(0, List.of(two.digest(), three.digest())));

        assertThat(fixture.sent(Ack.class, two).getFirst().requests()).isEmpty();
        assertThat(fixture.sent(Ack.class, two).getFirst().digests())
                .extracting(EndpointDigest::node)
                .doesNotContain(three.node);
    }

    @Test
    void acceptsRemovedNodeWithNewGeneration() {
        FakePeer three = fixture.addLivePeer(3);
        fixture.gossiper.remove(three.node);
        three.generation++;

        fixture.introduce(three);
        fixture.advanceSeconds(2);

        assertThat(fixture.gossiper.isAlive(three.node)).isTrue();
    }

    @Test
    void quarantinesNodeRemovedBeforeDiscovery() {
        FakePeer three = fixture.addUnknownPeer(3);
        three.sendsGossip = false;
        fixture.gossiper.remove(three.node);

        fixture.introduce(three);

        assertThat(fixture.gossiper.endpoint(three.node)).isNull();
    }

    // ---- failure detection

    @Test
    void marksNodeDeadWhenIndirectPingsFail() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.addLivePeer(4);
        fixture.advanceSeconds(30);
        silence(two);

        fixture.advanceSeconds(12);

        assertThat(fixture.events).endsWith("dead 2");
        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.DEAD);
        assertThat(fixture.gossiper.isAlive(two.node)).isFalse();
        assertThat(fixture.sent(PingRequest.class, null))
                .isNotEmpty()
                .allMatch(request -> request.target().equals(two.node));
    }

    @Test
    void nodeReachableByPeersIsNotDead() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.addLivePeer(4);
        fixture.advanceSeconds(30);
        two.sendsGossip = false;
        two.replies = false;

        fixture.advanceSeconds(120);

        // The node replies only to indirect pings, so it is unreachable but not dead.
        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.UNREACHABLE);
        assertThat(fixture.gossiper.suspicions()).isPositive();
    }

    @Test
    void suspectStaysAliveDuringIndirectPings() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.addLivePeer(4);
        fixture.advanceSeconds(30);
        silence(two);

        boolean wasSuspect = false;
        while (fixture.gossiper.isAlive(two.node)) {
            wasSuspect |= fixture.liveness(two) == LivenessState.SUSPECT;
            fixture.advanceSeconds(1);
        }

        assertThat(wasSuspect).isTrue();
        assertThat(fixture.sent(PingRequest.class, null)).hasSizeGreaterThanOrEqualTo(2);
    }

    @Test
    void unresponsiveNodeIsUnreachableUntilFirstReply() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        two.replies = false;

        fixture.advanceSeconds(12);
        assertThat(fixture.events).endsWith("dead 2");
        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.UNREACHABLE);

        two.replies = true;
        fixture.advanceSeconds(1);
        assertThat(fixture.events).endsWith("alive 2");
        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.ALIVE);
    }

    @Test
    void announcesCutLinkButNotDeadNode() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        fixture.addLivePeer(4);
        fixture.advanceSeconds(30);
        two.replies = false;
        silence(three);

        List<List<NodeId>> announced = new ArrayList<>();
        for (int second = 0; second < 30; second++) {
            two.replies = second >= 25;
            fixture.advanceSeconds(1);
            fixture.gossiper.publishFaults(false);
            fixture.gossiper.update(attributes -> {
                if (announced.isEmpty()
                        || !announced.getLast().equals(attributes.faults().unreachable())) {
                    announced.add(attributes.faults().unreachable());
                }
                return attributes;
            });
        }

        assertThat(announced).containsExactly(List.of(), List.of(two.node), List.of());
    }

    @Test
    void localPauseMarksNoNodeDead() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        fixture.events.clear();

        for (int i = 0; i < 20; i++) {
            fixture.pause(60);
            fixture.advanceSeconds(1);
        }

        assertThat(fixture.events).isEmpty();
        assertThat(fixture.gossiper.suspicions()).isZero();
        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.ALIVE);
    }

    @Test
    void localPausesDoNotDelayLaterDetection() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        for (int i = 0; i < 20; i++) {
            fixture.pause(60);
            fixture.advanceSeconds(1);
        }
        silence(two);

        fixture.advanceSeconds(15);

        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.DEAD);
    }

    @Test
    void directHeartbeatRevivesDeadNode() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        silence(two);
        fixture.advanceSeconds(20);
        resume(two);

        fixture.advanceSeconds(2);

        assertThat(fixture.events).endsWith("dead 2", "alive 2");
    }

    @Test
    void staleGossipDoesNotReviveDeadNode() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        silence(two);
        fixture.advanceSeconds(20);
        fixture.events.clear();
        two.heartbeat += 3;

        fixture.sendFrom(three, new Syn(0, List.of(three.digest(), two.digest())));
        fixture.advanceSeconds(5);

        assertThat(fixture.events).isEmpty();
        assertThat(fixture.liveness(two)).isEqualTo(LivenessState.DEAD);
    }

    @Test
    void flappingNodeRecoversWithoutDelay() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        int[] secondsToReturn = new int[8];
        for (int i = 0; i < secondsToReturn.length; i++) {
            silence(two);
            while (fixture.gossiper.isAlive(two.node)) {
                fixture.advanceSeconds(1);
            }
            resume(two);
            while (!fixture.gossiper.isAlive(two.node)) {
                fixture.advanceSeconds(1);
                secondsToReturn[i]++;
            }
        }

        assertThat(secondsToReturn).containsOnly(1);
    }

    @Test
    void reconnectRevivesNodeBeforeNextRound() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        silence(two);
        while (fixture.gossiper.isAlive(two.node)) {
            fixture.advanceSeconds(1);
        }
        resume(two);
        two.heartbeat++;

        fixture.gossiper.connected(two.node);
        fixture.deliver();

        assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
    }

    @Test
    void replyWithKnownHeartbeatRevivesNodeInNextRound() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        silence(two);
        while (fixture.gossiper.isAlive(two.node)) {
            fixture.advanceSeconds(1);
        }
        two.heartbeat++;
        fixture.sendFrom(three, new Syn(0, List.of(three.digest(), two.digest())));
        assertThat(fixture.gossiper.isAlive(two.node)).isFalse();
        resume(two);

        fixture.gossiper.connected(two.node);
        fixture.deliver();
        fixture.advanceSeconds(1);

        assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
    }

    @Test
    void stoppingNodeIsDownImmediatelyAndAliveAfterRestart() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        for (int i = 0; i < 5; i++) {
            two.status = EndpointStatus.STOPPING;
            two.version++;
            fixture.introduce(two);
            assertThat(fixture.gossiper.isAlive(two.node)).isFalse();
            assertThat(fixture.liveness(two)).isEqualTo(LivenessState.DEAD);
            silence(two);
            fixture.advanceSeconds(3);

            two.status = EndpointStatus.UP;
            two.generation++;
            two.version = 1;
            resume(two);
            fixture.advanceSeconds(3);
            assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
        }
    }

    @Test
    void announcesShutdownToAllLiveNodes() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);
        fixture.sent.clear();

        fixture.gossiper.announceShutdown();

        for (FakePeer peer : List.of(two, three)) {
            assertThat(fixture.sent(Ack2.class, peer).getFirst().states())
                    .singleElement()
                    .satisfies(state -> assertThat(state.attributes().status()).isEqualTo(EndpointStatus.STOPPING));
        }
        fixture.sent.clear();
        fixture.advanceSeconds(5);
        assertThat(fixture.sent(Syn.class, null)).isEmpty();
    }

    // ---- pings

    @Test
    void pongCarriesNewHeartbeat() {
        FakePeer two = fixture.addLivePeer(2);
        long before = fixture.gossiper.localState().digest().heartbeat();

        fixture.sendFrom(two, new Ping(77));

        Pong pong = fixture.sent(Pong.class, two).getLast();
        assertThat(pong.id()).isEqualTo(77);
        assertThat(pong.digest().node()).isEqualTo(fixture.self.node);
        assertThat(pong.digest().heartbeat()).isGreaterThan(before);
    }

    @Test
    void relaysIndirectPingAndReply() {
        FakePeer two = fixture.addLivePeer(2);
        FakePeer three = fixture.addLivePeer(3);

        fixture.sendFrom(two, new PingRequest(88, three.node));

        assertThat(fixture.sent(Ping.class, three)).isNotEmpty();
        Pong pong = fixture.sent(Pong.class, two).getLast();
        assertThat(pong.id()).isEqualTo(88);
        assertThat(pong.digest().node()).isEqualTo(three.node);
    }

    // ---- peer selection

    @Test
    void contactsSeedsWhenNoPeerIsKnown() {
        FakePeer two = fixture.addUnknownPeer(2);
        two.sendsGossip = false;
        fixture.seeds.add(two.node);

        fixture.advanceSeconds(4);

        assertThat(fixture.sent(Syn.class, two)).isNotEmpty();
        assertThat(fixture.gossiper.isAlive(two.node)).isTrue();
    }

    @Test
    void contactsLiveNodesRoundRobin() {
        for (int i = 2; i <= 11; i++) {
            fixture.addLivePeer(i);
        }
        fixture.advanceSeconds(25);
        fixture.sent.clear();

        fixture.advanceSeconds(20);

        for (int i = 2; i <= 11; i++) {
            assertThat(fixture.sent(Syn.class, new FakePeer(i))).hasSizeBetween(1, 3);
        }
    }

    @Test
    void occasionallyContactsDeadNodes() {
        FakePeer two = fixture.addLivePeer(2);
        fixture.addLivePeer(3);
        fixture.advanceSeconds(30);
        silence(two);
        fixture.advanceSeconds(30);
        fixture.sent.clear();

        fixture.advanceSeconds(30);

        assertThat(fixture.sent(Syn.class, two)).hasSizeBetween(5, 25);
    }

    private static void silence(FakePeer peer) {
        peer.sendsGossip = false;
        peer.replies = false;
        peer.handlesIndirectPings = false;
    }

    private static void resume(FakePeer peer) {
        peer.sendsGossip = true;
        peer.replies = true;
        peer.handlesIndirectPings = true;
    }
}
