package io.murmur.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.murmur.model.ring.Ring;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies the training run, whose failure would otherwise go unnoticed because nodes also work without its archive.
 */
@Tag("soak")
final class TrainingRunTest {

    /** Three consistency levels, plus a node that is down, restarts, joins and leaves. */
    private static final int PHASES = 7;

    private static final int CALLS = 320;

    @TempDir
    private Path folder;

    @Test
    void completesAllPhasesWithoutFailedRequests() throws Exception {
        try (TrainingRun run = new TrainingRun(folder, CALLS)) {
            run.run();

            Ring ring = Objects.requireNonNull(
                    Objects.requireNonNull(run.running().get("a")).engine().ring());
            assertEquals(Set.of("a", "b", "c"), run.running().keySet());
            assertEquals(3, ring.members().size());
            // One epoch for founding, two for the join and two for the leave, plus one for each completed transfer.
            assertTrue(ring.epoch() >= 5, () -> "d has not joined and left: epoch " + ring.epoch());
            assertEquals(PHASES * CALLS, run.succeeded());
        }
    }
}
