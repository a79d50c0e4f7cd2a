package io.murmur.benchmarks.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DriverProcessTest {

    private final FakeTarget target = new FakeTarget();

    private List<String> run(String... lines) throws Exception {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        DriverProcess.serve(
                List.of("seed"),
                arguments -> {
                    assertThat(arguments).containsExactly("seed");
                    return target;
                },
                new BufferedReader(new StringReader(String.join("\n", lines))),
                new PrintStream(output, true, StandardCharsets.UTF_8));
        return output.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void printsReadyAndClosesAtEndOfInput() throws Exception {
        assertThat(run()).containsExactly("ready");
        assertThat(target.closed).isTrue();
    }

    @Test
    void fillCommandWritesEveryKey() throws Exception {
        List<String> output = run("fill keys=500 keyBytes=24 valueBytes=77 inFlight=8");

        assertThat(output).hasSize(2);
        assertThat(output.get(1))
                .startsWith("{\"operations\": 500, \"seconds\": ")
                .contains("\"errors\": 0, \"errorKinds\": {}, \"misses\": 0, \"retries\": 1000, \"clientCpuMicros\": ");
        assertThat(target.valueBytes).hasSize(500).containsValue(77);
    }

    @Test
    void runPrintsWindowMarkersAndResult() throws Exception {
        List<String> output = run(
                "fill keys=500 keyBytes=24 valueBytes=77 inFlight=8",
                "run keys=500 keyBytes=24 valueBytes=77 reads=0.5"
                        + " distribution=zipf seed=3 inFlight=1 warmup=0 seconds=1");

        assertThat(output).hasSize(5);
        assertThat(output.subList(2, 4)).containsExactly("measuring", "measured");
        assertThat(output.get(4))
                .startsWith("{\"operations\": ")
                .contains("\"errors\": 0, ", "\"misses\": 0, ", "\"readMicros\": {\"count\": ", "\"p999\": ");
    }

    @Test
    void reportsInvalidCommandAndContinues() throws Exception {
        List<String> output = run(
                "jump",
                "fill keys=500",
                "fill keys=0 keyBytes=24 valueBytes=1 inFlight=1",
                "run keys=1 keyBytes=24 valueBytes=1 reads=2 distribution=uniform seed=1 inFlight=1 warmup=0 seconds=1",
                "run keys=1 keyBytes=24 valueBytes=1 reads=1 distribution=even seed=1 inFlight=1 warmup=0 seconds=1",
                "fill keys=5 keyBytes=24 valueBytes=1 inFlight=1");

        assertThat(output.subList(1, 6)).isNotEmpty().allMatch(line -> line.startsWith("{\"failed\": \""));
        assertThat(output.get(1)).contains("expected fill, run or replay, but got jump");
        assertThat(output.get(3)).contains("keys must be from 1 to");
        assertThat(output.get(6)).startsWith("{\"operations\": 5,");
    }

    @Test
    void propagatesConnectionFailure() {
        assertThatThrownBy(() -> DriverProcess.serve(
                        List.of(),
                        arguments -> {
                            throw new IOException("nobody listens");
                        },
                        new BufferedReader(new StringReader("")),
                        new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8)))
                .hasMessage("nobody listens");
    }

    @Test
    void replaysItsShareOfTraceAsCacheAsideFromEmpty(@TempDir Path folder) throws Exception {
        ByteBuffer ids = ByteBuffer.allocate(6 * Integer.BYTES);
        ids.asIntBuffer().put(new int[] {1, 7, 2, -1, 3, 7});
        String replay = "replay keys=1 keyBytes=24 valueBytes=9 inFlight=1 client=1 clients=2 trace="
                + Files.write(folder.resolve("a trace"), ids.array()).toUri();

        List<String> output = run(replay + " seed=1", "start", replay + " seed=2", "start");

        assertThat(output.subList(1, 4)).containsExactly("prepared", "measuring", "measured");
        assertThat(List.of(output.get(4), output.get(8)))
                .allSatisfy(result -> assertThat(result)
                        .contains(
                                "\"misses\": 2,", "\"readMicros\": {\"count\": 3,", "\"writeMicros\": {\"count\": 2,"));
        assertThat(target.valueBytes).hasSize(4);
    }
}
