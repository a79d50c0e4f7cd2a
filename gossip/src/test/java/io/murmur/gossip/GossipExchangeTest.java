package io.murmur.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.gossip.GossipFixture.FakePeer;
import io.murmur.model.NodeId;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.GossipMessage.Ack;
import io.murmur.peer.GossipMessage.Ack2;
import io.murmur.peer.GossipMessage.Syn;
import io.murmur.simulation.Frames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests gossip among 1,000 nodes with 2 KiB messages, which hold about 80 digests. */
class GossipExchangeTest {

    private static final int NODES = 1000;
    private static final int MESSAGE_BYTES = 2 << 10;
    /** Overhead of the frame header, message id and list lengths. */
    private static final int FRAMING_BYTES = 32;

    private final NodeId other = new NodeId(77, 77);
    private final List<FakePeer> peers = new ArrayList<>();
    private final EndpointTable table = table();
    private final GossipExchange exchange = new GossipExchange(table, MESSAGE_BYTES);

    private static EndpointTable table() {
        EndpointTable table = new EndpointTable(
                new FakePeer(1).state(),
                GossipSettings.DEFAULT,
                state -> new Endpoint(state, new FailureDetector.NodeHealth(new PhiAccrual(10, 1000, 100, 0), 0)),
                new EndpointTableListener() {
                    @Override
                    public void onDiscovered(Endpoint endpoint, boolean direct) {}

                    @Override
                    public void onHeartbeat(Endpoint endpoint, boolean direct) {}

                    @Override
                    public void onRestarted(Endpoint endpoint, boolean direct) {}

                    @Override
                    public void onAttributesChanged(Endpoint endpoint) {}

                    @Override
                    public void onGenerationRaised(long generation) {}
                });
        table.setTime(0, GossipFixture.WALL_MILLIS);
        return table;
    }

    @BeforeEach
    void discoverAllNodes() {
        for (int i = 2; i <= NODES; i++) {
            FakePeer peer = new FakePeer(i);
            peers.add(peer);
            table.merge(peer.state(), other);
        }
    }

    @Test
    void synListsLocalDigestThenMostRecent() {
        List<FakePeer> moved = List.of(peers.get(3), peers.get(500), peers.get(17));
        for (FakePeer peer : moved) {
            peer.heartbeat++;
            table.merge(peer.digest(), other);
        }

        Syn syn = exchange.syn(1);

        assertThat(nodes(syn.digests()))
                .startsWith(table.self(), peers.get(17).node, peers.get(500).node, peers.get(3).node);
        assertThat(Frames.frameBytes(syn)).isLessThanOrEqualTo(MESSAGE_BYTES + FRAMING_BYTES);
        assertThat(syn.digests()).doesNotHaveDuplicates().hasSizeGreaterThan(70);
    }

    @Test
    void eventuallyIncludesUnchangedNodes() {
        Set<NodeId> mentioned = new HashSet<>();
        int syns = 0;
        while (mentioned.size() < NODES) {
            mentioned.addAll(nodes(exchange.syn(1).digests()));
            syns++;
            assertThat(syns).isLessThan(80);
        }
    }

    @Test
    void ackListsMissingDigestsMostRecentFirst() {
        FakePeer moved = peers.get(400);
        moved.heartbeat += 3;
        table.merge(moved.digest(), other);

        Ack ack = exchange.replyTo(new Syn(1, List.of(new FakePeer(7777).digest())), other);

        assertThat(nodes(ack.digests())).startsWith(table.self(), moved.node);
        assertThat(ack.requests()).containsExactly(new FakePeer(7777).node);
        assertThat(Frames.frameBytes(ack)).isLessThanOrEqualTo(MESSAGE_BYTES + FRAMING_BYTES);
        assertThat(ack.digests()).hasSizeGreaterThan(70);
    }

    @Test
    void ackOmitsDigestsKnownToPeer() {
        List<EndpointDigest> all =
                new ArrayList<>(peers.stream().map(FakePeer::digest).toList());
        FakePeer moved = peers.get(400);
        moved.heartbeat += 3;
        table.merge(moved.digest(), other);

        Ack ack = exchange.replyTo(new Syn(1, all), other);

        assertThat(nodes(ack.digests())).containsExactly(table.self(), moved.node);
        assertThat(ack.states()).isEmpty();
        assertThat(ack.requests()).isEmpty();
    }

    @Test
    void changedStatesAndRequestsDoNotCrowdOutHeartbeats() {
        List<EndpointDigest> stale = new ArrayList<>();
        for (FakePeer peer : peers.subList(0, 500)) {
            stale.add(peer.digest());
            peer.version++;
            peer.heartbeat++;
            table.merge(peer.state(), other);
        }
        for (int i = NODES + 1; i < NODES + 200; i++) {
            stale.add(new FakePeer(i).digest());
        }

        Ack ack = exchange.replyTo(new Syn(1, stale), other);

        assertThat(ack.states()).hasSizeGreaterThan(5);
        assertThat(ack.requests()).hasSizeGreaterThan(20);
        assertThat(ack.digests()).hasSizeGreaterThan(10);
        assertThat(Frames.frameBytes(ack)).isLessThanOrEqualTo(MESSAGE_BYTES + FRAMING_BYTES);
    }

    @Test
    void omitsStatesBeyondSizeLimit() {
        List<NodeId> all = peers.stream().map(peer -> peer.node).toList();

        Ack2 ack2 = Objects.requireNonNull(exchange.replyTo(new Ack2(1, all, List.of()), other));

        assertThat(ack2.states()).hasSizeGreaterThan(20);
        assertThat(Frames.frameBytes(ack2)).isLessThanOrEqualTo(MESSAGE_BYTES + FRAMING_BYTES);
    }

    @Test
    void exchangeEndsAfterRequestedStatesAreSent() {
        Ack2 answer =
                Objects.requireNonNull(exchange.replyTo(new Ack2(1, List.of(peers.getFirst().node), List.of()), other));

        assertThat(answer.requests()).isEmpty();
        assertThat(exchange.replyTo(answer, other)).isNull();
    }

    @Test
    void newNodeDiscoversWholeCluster() {
        EndpointTable newcomer = table();
        GossipExchange initiator = new GossipExchange(newcomer, MESSAGE_BYTES);

        for (int rounds = 0; newcomer.peers().size() < NODES - 1; rounds++) {
            assertThat(rounds).isLessThan(200);
            Ack ack = exchange.replyTo(initiator.syn(rounds), other);
            Ack2 ack2 = initiator.replyTo(ack, table.self());
            Ack2 last = ack2 == null ? null : exchange.replyTo(ack2, other);
            if (last != null) {
                initiator.replyTo(last, table.self());
            }
        }
    }

    private static List<NodeId> nodes(List<EndpointDigest> digests) {
        return digests.stream().map(EndpointDigest::node).toList();
    }
}
