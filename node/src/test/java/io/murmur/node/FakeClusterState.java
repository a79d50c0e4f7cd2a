package io.murmur.node;

import io.murmur.antientropy.SyncCounter;
import io.murmur.engine.ClusterView;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.handoff.DropReason;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintStatistics;
import io.murmur.handoff.HintedNode;
import io.murmur.model.CacheSettings;
import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.http.dashboard.DashboardFeed;
import io.murmur.node.http.endpoints.ClusterJson;
import io.murmur.node.http.endpoints.RepairJson;
import io.murmur.node.inspect.ClusterHistory;
import io.murmur.node.inspect.Diagnosis;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.transport.SystemClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/** Builds fake cluster state for dashboard tests, with any number of nodes and names that real nodes would reject. */
final class FakeClusterState {

    static final long NOW = 1_700_000_000_000L;

    private final List<Member> members = new ArrayList<>();
    private final Map<NodeId, LivenessState> livenessStates = new TreeMap<>();
    private final Map<NodeId, EndpointLoad> loads = new TreeMap<>();
    private final Map<NodeId, Long> epochs = new TreeMap<>();
    private final int partitions;
    private double phi;

    FakeClusterState(int partitions) {
        this.partitions = partitions;
    }

    /** Adds a member. The first member is the local node, which serves the dashboard. */
    Member add(String name, String zone) {
        NodeId id = new NodeId(0, members.size() + 1);
        Member member = new Member(id, name, "host", 7000, "region", zone, 1);
        members.add(member);
        livenessStates.put(id, LivenessState.ALIVE);
        loads.put(id, EndpointLoad.NONE);
        return member;
    }

    void remove(Member member) {
        members.remove(member);
        livenessStates.remove(member.id());
    }

    void setLiveness(Member member, LivenessState liveness) {
        livenessStates.put(member.id(), liveness);
    }

    void setLoad(Member member, EndpointLoad load) {
        loads.put(member.id(), load);
    }

    /** Sets the ring epoch that a member reports in gossip. */
    void setEpoch(Member member, long epoch) {
        epochs.put(member.id(), epoch);
    }

    /** Advances the time since the last heartbeat without changing any other state. */
    void advanceTime() {
        phi += .1;
    }

    Ring ring() {
        return RingPlanner.first(partitions, 3, members);
    }

    DashboardFeed feed() {
        Member self = members.get(0);
        return new DashboardFeed(
                new ClusterJson(ConfigurationReader.read(null, Map.of(), Map.of("name", "a")), self.id()),
                new RepairJson(self.id(), self.name(), new SystemClock()),
                self.id(),
                Caches.of(Map.of("default", CacheSettings.named("default"))));
    }

    /**
     * Returns a snapshot of the cluster as the local node sees it.
     *
     * @param hinted the nodes for which the local node stores hints
     */
    DashboardFeed.Snapshot snapshot(HintedNode... hinted) {
        return snapshot(ring(), hinted);
    }

    DashboardFeed.Snapshot snapshot(Ring ring, HintedNode... hinted) {
        List<EndpointView> endpoints = livenessStates.entrySet().stream()
                .map(entry ->
                        new EndpointView(state(member(entry.getKey())), entry.getValue(), phi, (long) (phi * 1000)))
                .toList();
        HintStatistics none = new HintStatistics(new Counters<>(HintCounter.class), new Counters<>(DropReason.class));
        DashboardFeed.ShardSample shard = new DashboardFeed.ShardSample(
                Optional.of(new RepairJson.HintsOfShard(none, List.of(hinted), Set.of())),
                new RepairJson.SyncOfShard(0, new Counters<>(SyncCounter.class), OptionalInt.empty()));
        ClusterView view = new ClusterView(ring, endpoints, Duration.ofMinutes(1), null, null);
        return new DashboardFeed.Snapshot(
                NOW,
                view,
                Diagnosis.of(view, new Diagnosis.Observer(new NodeId(0, 0), null, null, () -> 0)),
                List.of(new ClusterHistory.Event(NOW, members.getLast().name() + " has started", "a")),
                List.of(shard),
                Map.of());
    }

    private Member member(NodeId id) {
        return members.stream()
                .filter(member -> member.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    private EndpointState state(Member member) {
        return new EndpointState(
                new EndpointDigest(member.id(), 1, 1, 1, epochs.getOrDefault(member.id(), 1L)),
                new EndpointAttributes(
                        member,
                        8000,
                        6379,
                        EndpointStatus.UP,
                        loads.getOrDefault(member.id(), EndpointLoad.NONE),
                        "test",
                        ClusterVersion.SUPPORTED,
                        null,
                        null,
                        null,
                        EndpointFaults.NONE));
    }
}
