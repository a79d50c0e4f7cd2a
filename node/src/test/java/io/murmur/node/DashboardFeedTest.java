package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.gossip.LivenessState;
import io.murmur.handoff.HintedNode;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.dashboard.DashboardFeed;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the full and incremental JSON updates that are sent to the dashboard. */
class DashboardFeedTest {

    private final FakeClusterState cluster = new FakeClusterState(16);
    private final Member a = cluster.add("a", "east");
    private final Member b = cluster.add("b", "west");
    private final DashboardFeed feed = cluster.feed();

    private static JsonNode nodeEntry(ObjectNode state, Member member) {
        return StreamSupport.stream(state.path("nodes").spliterator(), false)
                .filter(node -> node.path("id").asText().equals(member.id().toString()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void encodesOwnersAsMemberIndexes() {
        Ring ring = cluster.ring();

        ObjectNode json = feed.ring(ring);

        for (int partition = 0; partition < 16; partition++) {
            List<String> owners = StreamSupport.stream(
                            json.path("owners").path(partition).spliterator(), false)
                    .map(index ->
                            json.path("members").path(index.asInt()).path("id").asText())
                    .toList();
            assertThat(owners)
                    .isEqualTo(ring.owners(partition).stream()
                            .map(NodeId::toString)
                            .toList());
        }
        assertThat(json.path("slotsPerPartition").asInt()).isEqualTo(1024);
        assertThat(json.path("nextOwners")).isEmpty();
    }

    @Test
    void includesNextOwnersOfMovingPartitions() throws Exception {
        Member c = new Member(new NodeId(0, 9), "c", "host", 7000, "region", "north", 1);
        Ring joint = RingSteps.start(cluster.ring(), new RingChange.Join(c));

        ObjectNode json = feed.ring(joint);

        assertThat(json.path("nextOwners"))
                .hasSize((int) IntStream.range(0, 16).filter(joint::isMoving).count());
        assertThat(json.path("nextOwners").path("0").path(0).isInt()).isTrue();
        assertThat(json.path("members").path(2).path("name").asText()).isEqualTo("c");
    }

    /** Every open dashboard receives this JSON after each ring change. */
    @Test
    void ringJsonStaysSmallWith1024Partitions() {
        FakeClusterState large = new FakeClusterState(1024);
        IntStream.range(0, 12).forEach(node -> large.add("node-" + node, "zone-" + node % 3));

        assertThat(large.feed().ring(large.ring()).toString().length()).isLessThan(12_000);
    }

    @Test
    void reportsTheGossipedLoad() {
        cluster.setLoad(b, new EndpointLoad(500, 20, 3_000, 4, 0, new Vitals(1, 37, 0, 0, 3, 4, 5, 0)));

        ObjectNode state = feed.state(cluster.snapshot());

        assertThat(nodeEntry(state, a).has("vitals")).isFalse();
        assertThat(nodeEntry(state, b).path("requestsPerSecond").asInt()).isEqualTo(20);
        assertThat(nodeEntry(state, b).path("p99Seconds").asDouble()).isEqualTo(.003);
        assertThat(nodeEntry(state, b).path("hints").asInt()).isEqualTo(4);
        assertThat(nodeEntry(state, b).at("/vitals/cpuPercent").asInt()).isEqualTo(37);
    }

    /** A dead node's last gossip says that it is up and busy. */
    @ParameterizedTest
    @ValueSource(strings = {"/events", "/cluster", "/gossip"})
    void doesNotShowDeadNodeAsRunning(String endpoint) {
        cluster.setLoad(b, new EndpointLoad(500, 20, 3_000, 4, 0, new Vitals(1, 37, 0, 0, 3, 4, 5, 0)));
        cluster.setLiveness(b, LivenessState.DEAD);
        DashboardFeed.Snapshot snapshot = cluster.snapshot();

        ObjectNode response = switch (endpoint) {
            case "/events" -> feed.state(snapshot);
            case "/cluster" -> ApiJson.tree(feed.cluster().cluster(snapshot.view(), false));
            default -> feed.cluster().gossip(snapshot.view().endpoints());
        };

        assertThat(response.path("nodes"))
                .filteredOn(node -> node.path("name").asText().equals("b"))
                .singleElement()
                .satisfies(node -> {
                    assertThat(node.path("state").asText()).isEqualTo("dead");
                    assertThat(node.toString()).doesNotContain("UP", "alive", "vitals");
                    assertThat(node.get("requestsPerSecond").asInt()).isZero();
                    assertThat(node.get("p99Seconds").asDouble()).isZero();
                    assertThat(node.get("storedBytes").asInt()).isEqualTo(500);
                });
    }

    /** Progress that a node reported at an older epoch belongs to a different ring change. */
    @Test
    void reportsStreamingProgressOnlyForCurrentEpoch() throws Exception {
        Ring before = cluster.ring();
        Member c = cluster.add("c", "north");
        Ring joint = RingSteps.start(before, new RingChange.Join(c));
        cluster.setLoad(c, new EndpointLoad(0, 0, 0, 0, 7, null));

        JsonNode earlier = nodeEntry(feed.state(cluster.snapshot(joint)), c).path("catchUp");
        assertThat(earlier.path("partitions").asInt()).isEqualTo(16);
        assertThat(earlier.has("partitionsDone")).isFalse();

        cluster.setEpoch(c, joint.epoch());
        assertThat(nodeEntry(feed.state(cluster.snapshot(joint)), c)
                        .path("catchUp")
                        .path("partitionsDone")
                        .asInt())
                .isEqualTo(7);
    }

    @Test
    void reportsHintsPerTargetNode() {
        ObjectNode state = feed.state(cluster.snapshot(new HintedNode(b.id(), false, 12, 1200, 0, null, false, 0)));

        assertThat(state.at("/hints/targets/0/id").asText()).isEqualTo(b.id().toString());
        assertThat(state.at("/hints/targets/0/hints").asInt()).isEqualTo(12);
    }

    @Test
    void deltaOmitsUnchangedNodes() {
        ObjectNode before = feed.state(cluster.snapshot());
        cluster.advanceTime();

        ObjectNode delta = feed.delta(before, feed.state(cluster.snapshot()));

        assertThat(delta.path("nodes")).isEmpty();
        assertThat(delta.path("removed")).isEmpty();
        assertThat(before.path("events")).hasSize(1);
        assertThat(delta.has("events")).isFalse();
        assertThat(delta.path("epoch").asInt()).isEqualTo(1);
    }

    @Test
    void deltaIncludesChangedAndRemovedNodes() {
        Member c = cluster.add("c", "north");
        ObjectNode before = feed.state(cluster.snapshot());
        cluster.setLiveness(b, LivenessState.SUSPECT);
        cluster.remove(c);

        ObjectNode delta = feed.delta(before, feed.state(cluster.snapshot()));

        assertThat(nodeEntry(delta, b).path("state").asText()).isEqualTo("suspect");
        assertThat(delta.path("nodes").findValuesAsText("name")).contains("b").doesNotContain("c");
        assertThat(delta.path("removed").path(0).asText()).isEqualTo(c.id().toString());
    }
}
