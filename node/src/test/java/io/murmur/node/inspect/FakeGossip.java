package io.murmur.node.inspect;

import io.murmur.engine.ClusterView;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The gossip state and the clock of a cluster whose nodes are named a, b, c and so on. */
final class FakeGossip implements Clock {

    private final Map<String, Member> members = new TreeMap<>();
    private final Map<String, EndpointView> endpoints = new TreeMap<>();
    private final Ring ring;
    private long millis;

    FakeGossip(int nodes) {
        for (int node = 0; node < nodes; node++) {
            String name = Character.toString('a' + node);
            members.put(name, new Member(new NodeId(0, node + 1), name, "host", 7000 + node, "region", name, 1));
            set(
                    name,
                    1,
                    LivenessState.ALIVE,
                    new EndpointLoad(0, 0, 0, 0, 0, new EndpointLoad.Vitals(0, 0, 0, 0, 0, 0, 0, 0)));
        }
        ring = RingPlanner.first(16, 3, List.copyOf(members.values()));
    }

    void set(String name, long generation, LivenessState liveness, EndpointLoad load) {
        Member member = Objects.requireNonNull(members.get(name));
        EndpointState state = new EndpointState(
                new EndpointDigest(member.id(), generation, 1, 1, 1),
                new EndpointAttributes(
                        member,
                        0,
                        0,
                        EndpointStatus.UP,
                        load,
                        "test",
                        ClusterVersion.SUPPORTED,
                        null,
                        null,
                        null,
                        EndpointFaults.NONE));
        endpoints.put(name, new EndpointView(state, liveness, 0, 0));
    }

    ClusterView view() {
        return new ClusterView(ring, List.copyOf(endpoints.values()), Duration.ofMinutes(1), null, null);
    }

    /** Advances the time, while the given histories record each second. */
    void run(int seconds, ClusterHistory... histories) {
        for (int second = 0; second < seconds; second++) {
            millis += 1000;
            for (ClusterHistory history : histories) {
                history.record(view());
            }
        }
    }

    @Override
    public long wallMillis() {
        return millis;
    }

    @Override
    public long monotonicNanos() {
        return millis * 1_000_000;
    }
}
