package io.murmur.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupFolderTest {

    @TempDir
    private Path folder = Path.of(".");

    private BackupStore.Draft draft(String name) throws IOException {
        return new FolderStore(folder).create("tables/" + name, 2);
    }

    private Path onlyFile() throws IOException {
        List<String> names = new FolderStore(folder).list("tables");
        assertThat(names).hasSize(1);
        return folder.resolve("tables").resolve(names.getFirst());
    }

    private static Backup backup(int second, String file) {
        return new Backup(
                Backup.nameAt(Instant.ofEpochSecond(second)),
                "murmur",
                List.of(new SavedFile(file, 2, 0)),
                JsonNodeFactory.instance.arrayNode(),
                new BackupOwners(List.of()),
                Duration.ZERO);
    }

    @Test
    void twoDraftsOfOneFileDoNotMix() throws IOException {
        try (BackupStore.Draft first = draft("a")) {
            first.append(new byte[] {1});
            try (BackupStore.Draft second = draft("a")) {
                first.append(new byte[] {2});
                second.append(new byte[] {1});
                first.finish();
                assertThat(folder.resolve("tables/a")).hasBinaryContent(new byte[] {1, 2});
                second.append(new byte[] {2});
                second.finish();
            }
        }

        assertThat(onlyFile()).hasBinaryContent(new byte[] {1, 2});
    }

    @Test
    void aDraftWithOtherBytesOnTheDiskGetsNoName() throws IOException {
        try (BackupStore.Draft draft = draft("a")) {
            draft.append(new byte[] {1, 2});
            Files.write(onlyFile(), new byte[] {1, 3});

            assertThatThrownBy(draft::finish).hasMessageContaining("does not have the bytes that were written");
        }

        assertThat(folder.resolve("tables")).isEmptyDirectory();
    }

    @Test
    void anOldDraftIsDeletedAndItsWriterFails() throws IOException {
        try (BackupStore.Draft old = draft("a")) {
            Files.setLastModifiedTime(onlyFile(), FileTime.from(Instant.now().minus(Duration.ofDays(1))));

            draft("b").close();

            assertThatThrownBy(() -> old.append(new byte[2])).isInstanceOf(NoSuchFileException.class);
            assertThat(folder.resolve("tables")).isEmptyDirectory();
        }
    }

    @Test
    void noListIsWrittenWhenATableWasRemovedMeanwhile() throws IOException {
        BackupFolder backups = new BackupFolder(folder);
        new FolderStore(folder).write("tables/a", new byte[2]);
        backups.write(backup(1, "a"));
        assertThat(backups.remove(backup(1, "a").name())).isEqualTo(2);

        assertThatThrownBy(() -> backups.write(backup(2, "a")))
                .hasMessageContainingAll(
                        "no backup was made", folder.resolve("tables/a").toString());
        assertThat(backups.names()).isEmpty();
    }

    @Test
    void rejectsListWithoutChecksum() throws IOException {
        Backup backup = backup(1, "a");
        Path list = Files.createDirectories(folder.resolve("backups")).resolve(backup.name() + ".json");
        Files.writeString(list, backup.toJson().toString());

        assertThatThrownBy(() -> new BackupFolder(folder).remove(backup.name()))
                .hasMessageContaining(list + " is damaged");
    }

    @Test
    void aNameThatLeadsOutOfTheFolderIsRefused() throws IOException {
        Path foreign = Files.write(folder.resolve("foreign"), new byte[2]);
        Backup backup = backup(1, "../../foreign");
        FolderStore store = new FolderStore(folder.resolve("shop"));
        store.write("tables/a", new byte[2]);
        Path list = Files.createDirectories(folder.resolve("shop/backups")).resolve(backup.name() + ".json");
        ObjectNode json = backup.toJson();
        Files.writeString(list, json.put("crc32c", BackupFolder.checksum(json)).toString());
        BackupFolder backups = new BackupFolder(folder.resolve("shop"));

        assertThatThrownBy(() -> backups.remove(backup.name())).hasMessageContaining(list + " is damaged");
        assertThatThrownBy(() -> backups.fetch(backup.files().getFirst(), place -> new byte[0]))
                .hasMessageContaining("is not the name of a table's file");
        assertThat(foreign).exists();
    }
}
