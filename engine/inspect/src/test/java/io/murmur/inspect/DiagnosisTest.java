package io.murmur.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointLoad.Vitals;
import io.murmur.gossip.LivenessState;
import java.util.stream.Collectors;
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
             0 |      0 | 8672 |  0 | 20 | 0 | catching up | Replicas lack writes, which wait as hints on b
             0 |      0 |    0 | 91 | 20 | 0 | complete    | The CPU is more than 90 % busy on b
             0 |      0 |    0 |  0 | 19 | 0 | complete    | The disk is more than 80 % full on b
             0 |      0 |    0 |  0 | 20 | 1 | catching up | Replicas may lack writes that no hint covers, as reported by b
            """)
    void checksTheLoadOfEachNode(
            long errors, long p99, long hints, long cpu, long free, long toRepair, String replication, String problem) {
        cluster.set(
                "b",
                1,
                LivenessState.ALIVE,
                new EndpointLoad(0, 1000, p99, hints, 0, new Vitals(errors, cpu, 0, 0, 0, free, 100, toRepair)));

        Diagnosis diagnosis = Diagnosis.of(cluster.view(), null, null);

        assertThat(diagnosis.replication()).isEqualTo(replication);
        assertThat(diagnosis.problems().stream()
                        .map(Diagnosis.Problem::description)
                        .collect(Collectors.joining()))
                .isEqualTo(problem);
    }

    @Test
    void reportsThrottlingAlthoughMeanCpuUseIsLow() {
        cluster.set("b", 1, LivenessState.ALIVE, new EndpointLoad(0, 0, 0, 0, 0, new Vitals(0, 30, 26, 0, 0, 0, 0, 0)));

        assertThat(Diagnosis.of(cluster.view(), null, null).problems())
                .singleElement()
                .extracting(Diagnosis.Problem::description)
                .asString()
                .contains("CPU limit", "on b");
    }

    @Test
    void putsUnavailableKeysFirstAndIgnoresTheLoadOfDeadNodes() {
        cluster.set("b", 1, LivenessState.DEAD, new EndpointLoad(0, 0, 900_000, 0, 0, null));
        assertThat(Diagnosis.of(cluster.view(), null, null).replication()).isEqualTo("degraded");
        cluster.set("c", 1, LivenessState.UNREACHABLE, EndpointLoad.NONE);

        Diagnosis diagnosis = Diagnosis.of(cluster.view(), "stopping", "no quorum");

        assertThat(diagnosis.replication()).isEqualTo("unavailable");
        assertThat(diagnosis.problems())
                .extracting(Diagnosis.Problem::description)
                .containsExactly("Some keys are unavailable", "This node reports: stopping", "Not responding: b, c");
    }
}
