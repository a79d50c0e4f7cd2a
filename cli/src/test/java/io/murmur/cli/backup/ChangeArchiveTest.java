package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeArchiveTest {

    @TempDir
    private Path folder = Path.of(".");

    private final List<ChangeSegment> saved = new ArrayList<>();

    private Path save(long atSecond, long completeUntil, boolean startsSnapshot) throws IOException {
        saved.add(new ChangeSegment(
                archive(),
                saved.size() + 1,
                Instant.ofEpochSecond(atSecond),
                Instant.ofEpochSecond(completeUntil),
                startsSnapshot));
        saved.getLast()
                .write(new ChangeSegment.Content(
                        "position", List.of(new ChangeSegment.State(new byte[9], null, 0)), List.of()));
        return Path.of(saved.getLast().location());
    }

    private ChangeArchive archive() {
        return new ChangeArchive(new FolderStore(folder), "changes", "cache");
    }

    private List<Long> replayed(long backupSecond, long second) throws IOException {
        return archive().between(Instant.ofEpochSecond(backupSecond), Instant.ofEpochSecond(second)).segments().stream()
                .map(ChangeSegment::number)
                .toList();
    }

    @Test
    void replayEndsAtCompleteSegmentAfterBackup() throws IOException {
        save(10, 10, true);
        save(20, 12, false);
        save(30, 30, false);
        save(40, 0, true);
        save(50, 50, false);
        save(900, 50, false);

        assertThat(replayed(15, 25)).isEmpty();
        assertThat(replayed(15, 45)).containsExactly(2L, 3L);
        assertThat(replayed(15, 55)).containsExactly(4L, 5L);
        assertThat(replayed(5, 35)).containsExactly(1L, 2L, 3L);
        assertThatThrownBy(() -> replayed(15, 901)).hasMessageContaining("use --to 1970-01-01T00:00:50Z");

        assertThat(archive().removeBefore(Instant.ofEpochSecond(25))).isPositive();
        assertThat(replayed(25, 35)).containsExactly(3L);
    }

    @Test
    void rejectsSegmentsFromConcurrentArchivers() throws IOException {
        save(10, 10, true);
        save(20, 20, false);
        saved.removeLast();
        Path second = save(21, 21, false);
        save(30, 30, false);

        assertThatThrownBy(() -> replayed(15, 35)).hasMessageContaining(second + " has a duplicate sequence number");
        assertThat(replayed(25, 35)).containsExactly(3L);
    }

    @Test
    void lockDeletesLeftoverPartialFiles() throws IOException {
        Path whole = save(10, 10, true);
        Path draft = Files.createFile(Path.of(whole + ".part"));

        archive().lock().close();

        assertThat(draft).doesNotExist();
        assertThat(whole).exists();
    }

    @Test
    void reportsMissingAndDamagedSegments() throws IOException {
        save(10, 10, true);
        Files.delete(save(20, 20, false));
        Path third = save(30, 30, false);
        Path fourth = save(40, 40, false);
        byte[] bytes = Files.readAllBytes(fourth);
        bytes[bytes.length / 2] ^= 1;
        Files.write(fourth, bytes);

        assertThat(archive().faults())
                .containsExactly("the file before " + third + " is missing", fourth + " is damaged");
        assertThatThrownBy(() -> replayed(15, 35)).hasMessageContaining(third + " is missing");
        assertThatThrownBy(() -> replayed(35, 45)).hasMessageContaining(fourth + " is damaged");
    }
}
