package io.murmur.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.RingSource;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.engine.KeyReplicas.Answer;
import io.murmur.engine.KeyReplicas.Seen;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.Failure;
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

/** Who is asked for a copy, and what becomes of the answers. */
class KeyReplicasTest {

    private static final NodeId A = new NodeId(0, 1);
    private static final NodeId B = new NodeId(0, 2);
    private static final NodeId C = new NodeId(0, 3);
    private static final Ring RING = RingPlanner.first(4, 3, List.of(member(A, "a"), member(B, "b"), member(C, "c")));
    private static final Key KEY = Key.of("default", "key");
    private static final Cell CELL = new Cell.Tombstone(new Version(1L << 16, A));
    private static final int SHARD = 3;

    private final Map<NodeId, PeerRequest> asked = new TreeMap<>();
    private final Set<NodeId> away = new HashSet<>();
    private final List<Runnable> timeouts = new ArrayList<>();
    private final List<NodeId> newerAt = new ArrayList<>();
    private final List<Seen> seen = new ArrayList<>();
    private final RingSource rings = new RingSource() {
        @Override
        public Ring current() {
            return RING;
        }

        @Override
        public void newerAt(NodeId node) {
            newerAt.add(node);
        }
    };
    private final PeerCalls calls = new PeerCalls(SHARD, rings, new Random(1));
    private final KeyReplicas copies = new KeyReplicas(
            new KeyReplicas.Environment(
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
                    (to, message) -> asked.put(to, (PeerRequest) message),
                    calls,
                    node -> !away.contains(node),
                    rings),
            Duration.ofSeconds(1));

    private static Member member(NodeId id, String name) {
        return new Member(id, name, name, 7000, "region", "zone-" + name, 1);
    }

    private long idTo(NodeId owner) {
        return Objects.requireNonNull(asked.get(owner)).id();
    }

    private void holds(NodeId from, NodeId askedOf) {
        calls.receive(from, new PeerReply.ReadReply(idTo(askedOf), 1, CELL));
    }

    private Answer answer(NodeId owner) {
        return seen.get(0).copies().stream()
                .filter(copy -> copy.owner().equals(owner))
                .findFirst()
                .orElseThrow()
                .answer();
    }

    @Test
    void allOwnersAreAskedAndToldOfOnceAllHaveAnswered() {
        copies.ask(KEY, 3, seen::add);

        assertThat(asked.keySet()).containsExactly(A, B, C);
        assertThat(asked.values()).allSatisfy(request -> {
            assertThat(request).isInstanceOf(PeerRequest.Read.class);
            assertThat(request.id() & 0xFF).isEqualTo(SHARD);
            assertThat(request.id()).isPositive();
            assertThat(request.epoch()).isEqualTo(RING.since(RING.partitionOf(KEY.slot())));
        });
        holds(A, A);
        holds(B, B);
        assertThat(seen).isEmpty();
        calls.receive(C, new PeerReply.Refused(idTo(C), 1, new Failure.Overloaded("it")));

        assertThat(answer(A)).isEqualTo(new Answer.Holds(CELL));
        assertThat(answer(C)).isEqualTo(new Answer.Nothing("it refused: overloaded: it; retry with backoff"));
        assertThat(timeouts).isEmpty();
    }

    @Test
    void aCacheOfFewerReplicasHasFewerOwners() {
        copies.ask(KEY, 1, seen::add);

        assertThat(asked).hasSize(1);
    }

    @Test
    void whoIsAwayIsNotAskedAndWhoIsSilentIsNotWaitedForLong() {
        away.add(C);
        copies.ask(KEY, 3, seen::add);
        holds(A, A);
        timeouts.get(0).run();

        assertThat(asked.keySet()).containsExactly(A, B);
        assertThat(answer(C)).isEqualTo(new Answer.Nothing("it is away"));
        assertThat(answer(B)).isEqualTo(new Answer.Nothing("it did not answer within 1000 ms"));

        holds(B, B);
        assertThat(seen).hasSize(1);
    }

    @Test
    void whenAllAreAwayThatIsToldAtOnce() {
        away.addAll(Set.of(A, B, C));

        copies.ask(KEY, 3, seen::add);

        assertThat(seen).hasSize(1);
        assertThat(timeouts).isEmpty();
    }

    @Test
    void anAnswerCountsOnlyOnceAndFromWhomItWasAsked() {
        copies.ask(KEY, 3, seen::add);
        holds(C, B);
        holds(A, A);
        holds(A, A);
        holds(C, C);

        assertThat(seen).isEmpty();
        holds(B, B);
        assertThat(seen).hasSize(1);
    }

    @Test
    void aNewerRingIsHeardOf() {
        copies.ask(KEY, 3, seen::add);

        calls.receive(B, new PeerReply.ReadReply(idTo(B), RING.epoch() + 1, CELL));

        assertThat(newerAt).containsExactly(B);
    }
}
