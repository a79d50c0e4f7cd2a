package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.simulation.Operation.Get;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WorkloadTest {

    private static List<SimulatedCall> calls(double sloppyFraction) {
        Random random = new Random(7);
        LevelMix levels = LevelMix.draw(random, 1);
        while (levels.sloppyFraction() < sloppyFraction) {
            levels = levels.withSloppyWrites(sloppyFraction, random);
        }
        RequestGenerator workload = RequestGenerator.draw(
                random,
                () -> List.of(Topology.idOf("a", 1)),
                levels,
                ClusterScenario.CACHE.name(),
                ClusterScenario.SMALL.name(),
                0,
                0);
        ClientScript<SimulatedCall, ?> script = workload.script("client", random);
        List<SimulatedCall> calls = new ArrayList<>();
        for (SimulatedCall call = script.next(); call != null; call = script.next()) {
            calls.add(call);
        }
        return calls;
    }

    private static boolean countsHints(SimulatedCall call) {
        return call.sloppy() || call.level().equals(Consistency.ANY);
    }

    private static boolean isRead(SimulatedCall call) {
        return call.targets().get(0).action() instanceof Get;
    }

    @Test
    void generatesNoSloppyWritesByDefault() {
        assertThat(calls(0)).isNotEmpty().noneMatch(WorkloadTest::countsHints);
    }

    @Test
    void onlyWritesUseSloppyQuorumOrLevelAny() {
        List<SimulatedCall> calls = calls(1);

        assertThat(calls).filteredOn(call -> !isRead(call)).isNotEmpty().allMatch(WorkloadTest::countsHints);
        assertThat(calls).filteredOn(WorkloadTest::isRead).isNotEmpty().noneMatch(WorkloadTest::countsHints);
        assertThat(calls)
                .anyMatch(SimulatedCall::sloppy)
                .anyMatch(call -> call.level().equals(Consistency.ANY));
    }
}
