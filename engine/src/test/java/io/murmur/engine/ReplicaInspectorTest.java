package io.murmur.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.ReplicaInspector.Response;
import io.murmur.engine.ReplicaInspector.Result;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.spi.RingSource;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests which replicas are queried and how their replies are reported. */
class ReplicaInspectorTest {

    private static final NodeId A = new NodeId(0, 1);
    private static final NodeId B = new NodeId(0, 2);
    private static final NodeId C = new NodeId(0, 3);
    private static final Ring RING = RingPlanner.first(4, 3, List.of(member(A, "a"), member(B, "b"), member(C, "c")));
    private static final Key KEY = Key.of("default", "key");
    private static final Cell CELL = new Cell.Tombstone(new Version(1L << 16, A));
    private static final int SHARD = 3;

    private final Map<NodeId, PeerRequest> requests = new TreeMap<>();
    private final Set<NodeId> unreachable = new HashSet<>();
    private final List<Runnable> timeouts = new ArrayList<>();
    private final List<NodeId> newerAt = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private final RingSource rings = new RingSource() {
        @Override
        public Ring current() {
            return RING;
        }

        @Override
        public void fetchNewerFrom(NodeId node) {
            newerAt.add(node);
        }
    };
    private final PeerCalls calls = new PeerCalls(SHARD, rings, new Random(1));
    private final ReplicaInspector inspector = new ReplicaInspector(
            new ReplicaInspector.Environment(
                    new Clock() {
                        @Override
                        public long wallMillis() {
                            return 0;
                        }

                        @Override
                        public long monotonicNanos() {
                            return 0;
                        }
                    },
                    (delay, task) -> {
                        timeouts.add(task);
                        return (Timer) () -> timeouts.remove(task);
                    },
                    (to, message) -> requests.put(to, (PeerRequest) message),
                    calls,
                    node -> !unreachable.contains(node),
                    rings),
            Duration.ofSeconds(1));

    private static Member member(NodeId id, String name) {
        return new Member(id, name, name, 7000, "region", "zone-" + name, 1);
    }

    private long idTo(NodeId owner) {
        return Objects.requireNonNull(requests.get(owner)).id();
    }

    private void replyWithCell(NodeId from, NodeId requestTarget) {
        calls.receive(from, new PeerReply.ReadReply(idTo(requestTarget), 1, CELL));
    }

    private Response response(NodeId owner) {
        return results.get(0).copies().stream()
                .filter(copy -> copy.owner().equals(owner))
                .findFirst()
                .orElseThrow()
                .response();
    }

    @Test
    void completesWhenAllReplicasHaveReplied() {
        inspector.inspect(KEY, 3, results::add);

        assertThat(requests.keySet()).containsExactly(A, B, C);
        assertThat(requests.values()).isNotEmpty().allSatisfy(request -> {
            assertThat(request).isInstanceOf(PeerRequest.Read.class);
            assertThat(request.id() & 0xFF).isEqualTo(SHARD);
            assertThat(request.id()).isPositive();
            assertThat(request.epoch()).isEqualTo(RING.ownershipEpoch(RING.partitionOf(KEY.slot())));
        });
        replyWithCell(A, A);
        replyWithCell(B, B);
        assertThat(results).isEmpty();
        calls.receive(C, new PeerReply.Refused(idTo(C), 1, new Failure.Overloaded("it")));

        assertThat(response(A)).isEqualTo(new Response.Stored(CELL));
        assertThat(response(C)).isEqualTo(new Response.Failed("read rejected: overloaded: it; retry with backoff"));
        assertThat(timeouts).isEmpty();
    }

    @Test
    void respectsReplicationFactorOfCache() {
        inspector.inspect(KEY, 1, results::add);

        assertThat(requests).hasSize(1);
    }

    @Test
    void skipsUnreachableReplicaAndTimesOutOnSilentReplica() {
        unreachable.add(C);
        inspector.inspect(KEY, 3, results::add);
        replyWithCell(A, A);
        timeouts.get(0).run();

        assertThat(requests.keySet()).containsExactly(A, B);
        assertThat(response(C)).isEqualTo(new Response.Failed("node is unreachable"));
        assertThat(response(B)).isEqualTo(new Response.Failed("no reply within 1 s"));

        replyWithCell(B, B);
        assertThat(results).hasSize(1);
    }

    @Test
    void completesImmediatelyWhenAllReplicasAreUnreachable() {
        unreachable.addAll(Set.of(A, B, C));

        inspector.inspect(KEY, 3, results::add);

        assertThat(results).hasSize(1);
        assertThat(timeouts).isEmpty();
    }

    @Test
    void ignoresDuplicateRepliesAndWrongSenders() {
        inspector.inspect(KEY, 3, results::add);
        replyWithCell(C, B);
        replyWithCell(A, A);
        replyWithCell(A, A);
        replyWithCell(C, C);

        assertThat(results).isEmpty();
        replyWithCell(B, B);
        assertThat(results).hasSize(1);
    }

    @Test
    void detectsNewerRingInReply() {
        inspector.inspect(KEY, 3, results::add);

        calls.receive(B, new PeerReply.ReadReply(idTo(B), RING.epoch() + 1, CELL));

        assertThat(newerAt).containsExactly(B);
    }
}
