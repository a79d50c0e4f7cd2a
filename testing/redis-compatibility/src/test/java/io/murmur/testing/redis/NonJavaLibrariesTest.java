package io.murmur.testing.redis;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs self-checking scripts for Redis-backed Node.js and Python libraries while a node is killed, restarted and
 * paused.
 */
@Tag("redis")
@Tag("soak")
class NonJavaLibrariesTest {

    private static final int FAULTY_NODE = FaultInjectingCluster.NODES - 1;

    @BeforeAll
    static void start() throws Exception {
        FaultInjectingCluster.start();
    }

    @AfterAll
    static void stop() {
        FaultInjectingCluster.stop();
    }

    @ParameterizedTest
    @ValueSource(strings = {"node/run libraries.js", "python/libraries.py"})
    void librariesStayCorrectDuringNodeFaults(String program) throws Exception {
        List<String> command = new ArrayList<>(List.of(program.split(" ")));
        command.set(0, Path.of(command.get(0)).toAbsolutePath().toString());
        FaultInjectingCluster.nodes().forEach(node -> command.add(node.toString()));
        ExternalTestScript.run(
                command,
                "WORKING",
                List.of(
                        () -> {
                            FaultInjectingCluster.kill(FAULTY_NODE);
                            return "killed";
                        },
                        () -> {
                            FaultInjectingCluster.restart(FAULTY_NODE);
                            return "restarted";
                        },
                        () -> {
                            FaultInjectingCluster.freeze(FAULTY_NODE).join();
                            return "thawed";
                        }));
    }
}
