package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.ToyRegister.Bug;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SeedRunnerTest {

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);

    private String printed() {
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private static List<String> transcript(long seed) {
        List<String> lines = new ArrayList<>();
        ToyRegister.scenario(ToyRegister.factory(Bug.NONE)).run(seed, Transcript.to(lines::add));
        return lines;
    }

    @Test
    void seedDeterminesTranscript() {
        assertThat(transcript(3)).hasSizeGreaterThan(1_000).isEqualTo(transcript(3));
        assertThat(transcript(4)).isNotEqualTo(transcript(3));
    }

    @Test
    void detectsNondeterministicProcess() {
        AtomicInteger starts = new AtomicInteger();
        ProcessFactory toy = ToyRegister.factory(Bug.NONE);
        ProcessFactory nondeterministic = environment -> {
            environment.timers().after(Duration.ofNanos(starts.incrementAndGet()), () -> {});
            return toy.start(environment);
        };

        int failed = new SeedRunner("toy", ToyRegister.scenario(nondeterministic), out).run(1, 8);

        assertThat(failed).isEqualTo(2);
        assertThat(printed()).contains("seed 4 FAILED", "two runs differ", "replay it: toy replay 4");
    }

    @Test
    void reportsAndReplaysSeedThatThrows() {
        ProcessFactory broken = environment -> (from, message) -> {
            throw new IllegalStateException("cannot");
        };
        SeedRunner seeds = new SeedRunner("toy", ToyRegister.scenario(broken), out);

        assertThat(seeds.execute("1")).isOne();
        assertThat(printed()).contains("no uncaught exceptions", "cannot", "replay it: toy replay 1");

        bytes.reset();
        assertThat(seeds.execute("replay", "1")).isOne();
        assertThat(printed()).contains("client-1 -> ", "VIOLATION");
    }

    @Test
    void printsUsageForInvalidArguments() {
        SeedRunner seeds = new SeedRunner("toy", ToyRegister.scenario(ToyRegister.factory(Bug.NONE)), out);

        assertThat(seeds.execute("many")).isOne();
        assertThat(seeds.execute()).isOne();

        assertThat(printed()).contains("usage: toy LAST | FIRST LAST | replay SEED");
    }

    @Test
    void scenariosExerciseAllFaults() {
        int seeds = 20;
        List<SimulationResult> outcomes = new ArrayList<>();
        for (int seed = 1; seed <= seeds; seed++) {
            outcomes.add(ToyRegister.scenario(ToyRegister.factory(Bug.NONE)).run(seed, Transcript.NONE));
        }

        for (FaultSchedule.Kind kind : EnumSet.complementOf(EnumSet.of(FaultSchedule.Kind.BLOCKED_RING_UPDATES))) {
            assertThat(outcomes).anyMatch(outcome -> outcome.count("fault " + kind) > 0);
        }
        for (String counter :
                List.of("kills", "stops", "stalls", "messages duplicated", "crashes inside a disk call")) {
            assertThat(outcomes).anyMatch(outcome -> outcome.count(counter) > 0);
        }
        int done = outcomes.stream()
                .mapToInt(outcome -> outcome.count("reads done") + outcome.count("writes done"))
                .sum();
        assertThat(done).isGreaterThan(seeds * 300);
        assertThat(outcomes).allSatisfy(outcome -> {
            assertThat(outcome.count("reads done")).isPositive();
            assertThat(outcome.count("writes done")).isPositive();
        });
    }
}
