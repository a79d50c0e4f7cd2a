package io.murmur.node.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.ClusterView;
import io.murmur.engine.EndedRingChange;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.AbandonSteps;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiagnosisTest {

    private final FakeGossip cluster = new FakeGossip(3);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10 | 500000 |    0 | 90 | 20 | 0 | complete    | ''
            11 |      0 |    0 |  0 | 20 | 0 | complete    | Requests fail on b
             0 | 500001 |    0 |  0 | 20 | 0 | complete    | More than 1 % of the requests take over 500 ms on b
             0 |      0 | 8672 |  0 | 20 | 0 | catching up | Reads at a quorum are current, while replicas receive the writes that wait as hints on b
             0 |      0 |    0 | 91 | 20 | 0 | complete    | The CPU is more than 90 % busy on b
             0 |      0 |    0 |  0 | 19 | 0 | complete    | The disk is more than 80 % full on b
             0 |      0 |    0 |  0 | 20 | 1 | catching up | Reads at a quorum are current, but the replicas on b have yet to be compared
            """)
    void checksTheLoadOfEachNode(
            long errors, long p99, long hints, long cpu, long free, long toRepair, String replication, String problem) {
        cluster.set(
                "b",
                1,
                LivenessState.ALIVE,
                new EndpointLoad(0, 1000, p99, hints, 0, new Vitals(errors, cpu, 0, 0, 0, free, 100, toRepair)));

        Diagnosis diagnosis = diagnose(cluster.view(), null, null);

        assertThat(diagnosis.replication()).isEqualTo(replication);
        assertThat(diagnosis.problems().stream()
                        .map(Diagnosis.Problem::description)
                        .collect(Collectors.joining()))
                .isEqualTo(problem);
    }

    @Test
    void reportsThrottlingAlthoughMeanCpuUseIsLow() {
        cluster.set("b", 1, LivenessState.ALIVE, new EndpointLoad(0, 0, 0, 0, 0, new Vitals(0, 30, 26, 0, 0, 0, 0, 0)));

        assertThat(diagnose(cluster.view(), null, null).problems())
                .singleElement()
                .extracting(Diagnosis.Problem::description)
                .asString()
                .contains("CPU limit", "on b");
    }

    private static Diagnosis diagnose(ClusterView view, @Nullable String problem, @Nullable String missingQuorum) {
        return Diagnosis.of(view, new Diagnosis.Observer(new NodeId(0, 1), problem, missingQuorum, () -> 0));
    }

    @Test
    void oneDeadNodeIsOneProblemThatStartsWithWhatWorks() {
        cluster.set("b", 1, LivenessState.DEAD, new EndpointLoad(0, 0, 900_000, 0, 0, null));
        cluster.set("c", 1, LivenessState.ALIVE, new EndpointLoad(0, 0, 0, 9, 0, new Vitals(0, 0, 0, 0, 0, 0, 0, 5)));

        Diagnosis diagnosis = diagnose(cluster.view(), null, null);

        assertThat(diagnosis.replication()).isEqualTo("degraded");
        assertThat(diagnosis.problems())
                .extracting(Diagnosis.Problem::description)
                .containsExactly("All keys can still be read and written, but not after another failure, so stop no"
                        + " other node. Not responding: b");
        assertThat(diagnosis.problems().getFirst().advice()).doesNotContain("murmur repair");
    }

    @Test
    void nodeThatReachesNobodySuspectsItself() {
        cluster.set(
                "a", 1, LivenessState.ALIVE, new EndpointLoad(0, 9, 900_000, 9, 0, new Vitals(9, 0, 0, 0, 0, 0, 0, 5)));
        cluster.set("b", 1, LivenessState.DEAD, EndpointLoad.NONE);
        cluster.set("c", 1, LivenessState.UNREACHABLE, EndpointLoad.NONE);

        Diagnosis diagnosis = diagnose(cluster.view(), "stopping", "no quorum");

        assertThat(diagnosis.replication()).isEqualTo("unavailable");
        assertThat(diagnosis.problems())
                .extracting(Diagnosis.Problem::description)
                .containsExactly(
                        "This node reaches no other member, so it may be cut off itself",
                        "This node reports: stopping");
        assertThat(diagnosis.problems().getFirst().advice()).doesNotContain("--replace");
    }

    @Test
    void namesTheNodesThatKeysLack() {
        cluster.set("b", 1, LivenessState.DEAD, EndpointLoad.NONE);

        assertThat(diagnose(cluster.view(), null, "no quorum").problems())
                .singleElement()
                .matches(Diagnosis.Problem::critical)
                .extracting(Diagnosis.Problem::description)
                .isEqualTo("Some keys are unavailable. Not responding: b");
    }

    private final FakeGossip four = new FakeGossip(4);
    private final List<Member> members =
            Objects.requireNonNull(four.view().ring()).members();
    private final Ring three = RingPlanner.first(16, 3, members.subList(0, 3));

    private List<String> problems(Ring ring, Duration uptime, @Nullable EndedRingChange ended) {
        ClusterView view = new ClusterView(ring, four.view().endpoints(), uptime, null, ended);
        return diagnose(view, null, null).problems().stream()
                .map(problem -> problem.description() + ". " + problem.advice())
                .toList();
    }

    @Test
    void advisesAbortInsteadOfReplacementForDeadJoiningNode() throws RingSteps.Refused {
        Ring joint = RingSteps.start(three, new RingChange.Join(members.get(3)));
        four.set("d", 1, LivenessState.DEAD, EndpointLoad.NONE);

        assertThat(problems(joint, Duration.ZERO, null))
                .singleElement()
                .asString()
                .contains("required by the ring change ('d' joins): d", "dead for 20 s", "`murmur ring abort`");

        four.set("b", 1, LivenessState.DEAD, EndpointLoad.NONE);
        four.set("c", 1, LivenessState.DEAD, EndpointLoad.NONE);
        assertThat(problems(joint, Duration.ZERO, null).getLast()).contains("does not abandon");
    }

    @Test
    void advisesNoSecondReplacement() throws RingSteps.Refused {
        Ring joint =
                RingSteps.start(three, new RingChange.Replace(members.get(2).id(), members.get(3)));
        four.set("c", 1, LivenessState.DEAD, EndpointLoad.NONE);

        assertThat(problems(joint, Duration.ZERO, null))
                .containsExactly(
                        "Not responding: c. Stop no other node until the ring change ('d' replaces 'c') has completed.");
    }

    @Test
    void reportsAbandonedChangeForAnHour() throws RingSteps.Refused {
        NodeId joining = members.get(3).id();
        Ring joint = RingSteps.start(three, new RingChange.Join(members.get(3)));
        Ring abandoned = AbandonSteps.abandon(joint, Set.of(joining));
        EndedRingChange ended = EndedRingChange.between(joint, abandoned);

        assertThat(problems(abandoned, Duration.ofMinutes(59), ended))
                .singleElement()
                .asString()
                .contains("'d' joins: abandoned because 'd' was down", "'d' tries again by itself");
        assertThat(problems(abandoned, Duration.ofMinutes(61), ended)).isEmpty();
        Ring aborted = RingSteps.start(joint, new RingChange.Abort(joining));
        assertThat(problems(aborted, Duration.ZERO, EndedRingChange.between(joint, aborted)))
                .isEmpty();
    }
}
