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
 * Libraries in other languages that keep their state in Redis: programs that check what users rely on, while a node is killed, comes back and
 * stands still for some seconds.
 */
@Tag("redis")
@Tag("soak")
class LibraryProgramsTest {

    private static final int LOST = LostNodes.NODES - 1;

    @BeforeAll
    static void start() throws Exception {
        LostNodes.start();
    }

    @AfterAll
    static void stop() {
        LostNodes.stop();
    }

    @ParameterizedTest
    @ValueSource(strings = {"node/run libraries.js", "python/libraries.py"})
    void librariesKeepWhatTheyPromise(String program) throws Exception {
        List<String> command = new ArrayList<>(List.of(program.split(" ")));
        command.set(0, Path.of(command.get(0)).toAbsolutePath().toString());
        LostNodes.nodes().forEach(node -> command.add(node.toString()));
        Program.run(
                command,
                "WORKING",
                List.of(
                        () -> {
                            LostNodes.kill(LOST);
                            return "killed";
                        },
                        () -> {
                            LostNodes.restart(LOST);
                            return "restarted";
                        },
                        () -> {
                            LostNodes.freeze(LOST).join();
                            return "thawed";
                        }));
    }
}
