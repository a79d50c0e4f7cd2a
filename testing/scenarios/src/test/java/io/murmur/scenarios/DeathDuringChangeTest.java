package io.murmur.scenarios;

import static io.murmur.scenarios.ChangingCluster.ABANDON_TIME;
import static io.murmur.scenarios.ChangingCluster.CACHE;
import static io.murmur.scenarios.ChangingCluster.KEYS;
import static io.murmur.scenarios.ChangingCluster.NEWCOMER;
import static io.murmur.scenarios.ChangingCluster.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.scenarios.ChangingCluster.Phase;
import io.murmur.simulation.ClusterScenario;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Kills each participant of each kind of ring change in each phase. Verifies that the change is abandoned or completes
 * as {@link #OUTCOMES} says, and that no acknowledged write is lost.
 */
@Tag("faults")
class DeathDuringChangeTest {

    /**
     * The columns are the change, the replicas of a second cache, the nodes of which one dies, and the outcome in each
     * {@link Phase}. In the last phase, all nodes have caught up except one, which is not the dead one. Nodes 1 to 5 are
     * members, node 5 is the subject of the change, and node 9 is new.
     */
    private static final String OUTCOMES = """
            JOIN        | 3 | 9         | abandon  abandon  abandon
            JOIN        | 3 | 3         | abandon  abandon  complete
            JOIN        | 3 | 1 2 4 5   | complete complete complete
            JOIN        | 1 | 2 4 5     | abandon  abandon  abandon
            LEAVE       | 3 | 5         | complete complete complete
            LEAVE       | 3 | 1 2 3 4   | abandon  abandon  complete
            LEAVE       | 1 | 4 5       | abandon  abandon  abandon
            REMOVE      | 3 | 1 2 3     | abandon  abandon  abandon
            REMOVE      | 3 | 4         | abandon  abandon  complete
            REPLACE     | 3 | 1 2 3 4 9 | abandon  abandon
            MOVE        | 3 | 1 5       | abandon  abandon  complete
            MOVE        | 3 | 2 3 4     | complete complete complete
            RAISE       | 3 | 1 2 3 4 5 | abandon  abandon  complete
            LOWER       | 3 | 1 2 3 4 5 | abandon  abandon  abandon
            RAISE_CACHE | 2 | 1 2 3 4 5 | abandon  abandon  complete
            LOWER_CACHE | 3 | 1 2 3 4 5 | abandon  abandon  abandon
            """;

    private static final List<Phase> PHASES = List.of(Phase.STARTED, Phase.COPYING, Phase.CAUGHT_UP);
    private static final int FOUNDERS = 5;
    private static final NodeId SUBJECT = node(FOUNDERS);
    private static final String SMALL = ClusterScenario.SMALL.name();

    private static final List<Key> ALL_KEYS =
            Stream.concat(KEYS.stream(), ChangingCluster.keysOf(SMALL).stream()).toList();

    /** The kinds of change that have a joint ring, and the number of members that each adds. */
    enum Kind {
        JOIN(1),
        LEAVE(-1),
        REMOVE(-1),
        REPLACE(0),
        MOVE(0),
        RAISE(0),
        LOWER(0),
        RAISE_CACHE(0),
        LOWER_CACHE(0);

        private final int addedMembers;

        Kind(int addedMembers) {
            this.addedMembers = addedMembers;
        }
    }

    record Case(Kind kind, int smallReplicas, int victim, Phase phase, boolean isAbandoned) {}

    static List<Case> cases() {
        List<Case> cases = new ArrayList<>();
        OUTCOMES.lines().map(line -> line.split(" *\\| ")).forEach(row -> {
            String[] outcomes = row[3].split(" +", -1);
            for (String victim : row[2].split(" ", -1)) {
                for (int phase = 0; phase < outcomes.length; phase++) {
                    cases.add(new Case(
                            Kind.valueOf(row[0]),
                            Integer.parseInt(row[1]),
                            Integer.parseInt(victim),
                            PHASES.get(phase),
                            outcomes[phase].equals("abandon")));
                }
            }
        });
        return cases;
    }

    @ParameterizedTest
    @MethodSource("cases")
    void changeEndsAndLosesNoWrite(Case test) {
        ChangingCluster cluster = new ChangingCluster(
                FOUNDERS,
                Map.of(CACHE, ClusterScenario.CACHE, SMALL, ClusterScenario.SMALL.withReplicas(test.smallReplicas())),
                Mutant.NONE);
        NodeId victim = node(test.victim());
        assertThat(cluster.write(ALL_KEYS, 1, Consistency.ALL)).isEqualTo(ALL_KEYS);
        cluster.holdAt(node -> Phase.STARTED);
        start(cluster, test.kind());
        advance(cluster, victim, test.phase());
        Ring joint = cluster.ring();
        assertThat(cluster.write(ALL_KEYS, 2, Consistency.QUORUM)).isEqualTo(ALL_KEYS);

        cluster.world().crash(victim);
        cluster.world().run(ABANDON_TIME);

        Abandonment abandonment = cluster.ring().abandonment();
        if (test.isAbandoned()) {
            assertThat(abandonment).isEqualTo(new Abandonment(subjectOf(joint), joint.epoch() + 1, List.of(victim)));
            assertThat(cluster.ring().epoch()).isEqualTo(joint.epoch() + 1);
            cluster.release();
        } else {
            assertThat(cluster.ring()).isEqualTo(joint);
            cluster.release();
            cluster.awaitStable(FOUNDERS + test.kind().addedMembers);
        }
        cluster.world().start(victim);
        boolean isRepeated = test.kind() == Kind.JOIN || test.kind() == Kind.REPLACE;
        if (isRepeated) {
            cluster.await(() ->
                    cluster.ring().members().stream().anyMatch(it -> it.id().equals(NEWCOMER)));
        }
        cluster.awaitStable(FOUNDERS + (test.isAbandoned() && !isRepeated ? 0 : test.kind().addedMembers));
        cluster.world().run(Duration.ofSeconds(5));
        assertThat(cluster.ring().abandonment()).isEqualTo(abandonment);
        assertThat(cluster.read(cluster.liveMember(), ALL_KEYS, Consistency.QUORUM))
                .containsOnly(2);
    }

    private static NodeId subjectOf(Ring joint) {
        return Objects.requireNonNull(joint.transition()).change().subject();
    }

    private static void start(ChangingCluster cluster, Kind kind) {
        if (kind == Kind.REMOVE || kind == Kind.REPLACE) {
            cluster.world().lose(SUBJECT);
        }
        switch (kind) {
            case JOIN -> cluster.startNewcomer(null);
            case LEAVE -> cluster.start(new RingChange.Leave(SUBJECT));
            case REMOVE -> cluster.start(new RingChange.Remove(SUBJECT));
            case REPLACE -> cluster.startNewcomer(SUBJECT);
            case MOVE -> cluster.start(new RingChange.Move(SUBJECT, "zone", 2));
            case RAISE -> cluster.start(new RingChange.SetReplicas(null, 4));
            case LOWER -> cluster.start(new RingChange.SetReplicas(null, 2));
            case RAISE_CACHE -> cluster.start(new RingChange.SetReplicas(SMALL, 3));
            case LOWER_CACHE -> cluster.start(new RingChange.SetReplicas(CACHE, 2));
        }
    }

    private static void advance(ChangingCluster cluster, NodeId victim, Phase phase) {
        List<NodeId> pending = List.copyOf(RingSteps.pendingNodes(cluster.ring()));
        NodeId slowest = pending.stream()
                .filter(node -> !node.equals(victim))
                .reduce((first, second) -> second)
                .orElse(victim);
        Function<NodeId, Phase> phases =
                node -> node.equals(slowest) && phase == Phase.CAUGHT_UP ? Phase.COPYING : phase;
        cluster.holdAt(phases);
        pending.forEach(node -> cluster.awaitPhase(node, phases.apply(node)));
    }
}
