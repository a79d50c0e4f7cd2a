package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.api.RingStatus;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupRepositoryTest {

    @TempDir
    private Path folder = Path.of(".");

    private BackupStore.PendingFile pendingFile(String name) throws IOException {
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
                6, // older than any version at which a node of this build can run
                List.of(new SavedFile(file, 2, 0)),
                List.of(),
                Map.of(),
                "",
                new BackupOwners(List.of()),
                Duration.ZERO);
    }

    @Test
    void concurrentWritersOfSameFileDoNotInterfere() throws IOException {
        try (BackupStore.PendingFile first = pendingFile("a")) {
            first.append(new byte[] {1});
            try (BackupStore.PendingFile second = pendingFile("a")) {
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
    void discardsFileCorruptedWhileWriting() throws IOException {
        try (BackupStore.PendingFile pendingFile = pendingFile("a")) {
            pendingFile.append(new byte[] {1, 2});
            Files.write(onlyFile(), new byte[] {1, 3});

            assertThatThrownBy(pendingFile::finish).hasMessageContaining("does not have the bytes that were written");
        }

        assertThat(folder.resolve("tables")).isEmptyDirectory();
    }

    @Test
    void deletesAbandonedPartialFileAndFailsItsWriter() throws IOException {
        try (BackupStore.PendingFile old = pendingFile("a")) {
            Files.setLastModifiedTime(onlyFile(), FileTime.from(Instant.now().minus(Duration.ofDays(1))));

            pendingFile("b").close();

            assertThatThrownBy(() -> old.append(new byte[2])).isInstanceOf(NoSuchFileException.class);
            assertThat(folder.resolve("tables")).isEmptyDirectory();
        }
    }

    @Test
    void doesNotWriteManifestWhenSsTableIsMissing() throws IOException {
        BackupRepository backups = new BackupRepository(folder);
        new FolderStore(folder).write("tables/a", new byte[2]);
        backups.write(backup(1, "a"));
        assertThat(backups.remove(backup(1, "a").name())).isEqualTo(2);

        assertThatThrownBy(() -> backups.write(backup(2, "a")))
                .hasMessageContainingAll(
                        "no backup was made", folder.resolve("tables/a").toString());
        assertThat(backups.names()).isEmpty();
    }

    @Test
    void rejectsManifestWithoutChecksum() throws IOException {
        Backup backup = backup(1, "a");
        Path manifest = Files.createDirectories(folder.resolve("backups")).resolve(backup.name() + ".json");
        Files.writeString(manifest, backup.toJson().toString());

        assertThatThrownBy(() -> new BackupRepository(folder).remove(backup.name()))
                .hasMessageContaining(manifest + " is damaged");
    }

    @Test
    void rejectsBackupOfTooOldVersion() throws IOException {
        Backup backup = backup(1, "a");
        Path manifest = Files.createDirectories(folder.resolve("backups")).resolve(backup.name() + ".json");
        ObjectNode json = backup.toJson().put(Backup.CLUSTER_VERSION, 5);
        Files.writeString(
                manifest, json.put("crc32c", BackupRepository.checksum(json)).toString());

        assertThatThrownBy(() -> new BackupRepository(folder).read(backup.name()))
                .hasMessageContainingAll(
                        manifest + " has cluster version 5, which is older", "use a release that supports version 5");
    }

    @Test
    void rejectsPathTraversalInFileName() throws IOException {
        Path foreign = Files.write(folder.resolve("foreign"), new byte[2]);
        Backup backup = backup(1, "../../foreign");
        FolderStore store = new FolderStore(folder.resolve("shop"));
        store.write("tables/a", new byte[2]);
        Path manifest = Files.createDirectories(folder.resolve("shop/backups")).resolve(backup.name() + ".json");
        ObjectNode json = backup.toJson();
        Files.writeString(
                manifest, json.put("crc32c", BackupRepository.checksum(json)).toString());
        BackupRepository backups = new BackupRepository(folder.resolve("shop"));

        assertThatThrownBy(() -> backups.remove(backup.name())).hasMessageContaining(manifest + " is damaged");
        assertThatThrownBy(() -> backups.fetch(backup.files().getFirst(), offset -> new byte[0]))
                .hasMessageContaining("is not a valid SSTable file name");
        assertThat(foreign).exists();
    }

    /** Stores a backup that has one file of its own. */
    private Backup store(BackupRepository backups, int second) throws IOException {
        Backup backup = backup(second, "node-00000000-" + second);
        new FolderStore(folder).write("tables/" + backup.files().getFirst().name(), new byte[2]);
        backups.write(backup);
        return backup;
    }

    @Test
    void pruningSparesBackupsThatStartedLater() throws IOException {
        BackupRepository backups = new BackupRepository(folder);
        store(backups, 1);
        new FolderStore(folder).write("tables/node-00000000-failed", new byte[2]);
        Backup created = store(backups, 2);
        Backup later = store(backups, 3);

        assertThat(backups.prune(created, 1)).isEqualTo(new BackupRepository.Pruned(1, 4));

        assertThat(backups.names()).containsExactly(created.name(), later.name());
        assertThat(new FolderStore(folder).list("tables")).containsExactly("node-00000000-2", "node-00000000-3");
    }

    private static RingStatus ring(String clusterId, String... nodes) {
        return new RingStatus(
                clusterId, 1, 5, 1, 3, List.of(), null, List.of(), List.of(), List.of(List.of(nodes)), List.of());
    }

    /** Stores an empty backup without claiming the location. */
    private String storeFrom(int second, String... nodes) throws IOException {
        String name = Backup.nameAt(Instant.ofEpochSecond(second));
        BackupOwners owners = BackupOwners.ofRing(ring("", nodes));
        new BackupRepository(folder)
                .write(new Backup(name, "murmur", 6, List.of(), List.of(), Map.of(), "", owners, Duration.ZERO));
        return name;
    }

    private void assertClaimFails(String cluster, RingStatus ring) {
        assertThatThrownBy(() -> new BackupRepository(folder).claim(cluster, ring))
                .hasMessageContaining("used by a cluster other than");
    }

    @Test
    void claimOutlastsAllNodesAndExcludesOtherClustersAndCopies() throws IOException {
        BackupRepository backups = new BackupRepository(folder);
        backups.claim("murmur", ring("1", "a"));
        assertClaimFails("murmur", ring("2", "x"));
        assertClaimFails("copy", ring("1", "a"));
        storeFrom(1, "a");

        backups.claim("murmur", ring("1", "b"));
        String latest = storeFrom(2, "b");

        assertThat(backups.read(null).name()).isEqualTo(latest);
    }

    @Test
    void archiveOfUnknownClusterCannotBeClaimed() throws IOException {
        new FolderStore(folder).write("changes/cache-default/000000000001-1-0-all.gz", new byte[2]);

        assertClaimFails("murmur", ring("1", "a"));
    }

    @Test
    void locationThatLostItsClaimPermitsRestoreAndManualClaim() throws IOException {
        BackupRepository backups = new BackupRepository(folder);
        String latest = storeFrom(2, "a");
        assertThat(backups.read(null).name()).isEqualTo(latest);

        String error =
                catchThrowable(() -> backups.claim("murmur", ring("1", "a"))).toString();
        new FolderStore(folder)
                .write(error.replaceAll(".*create the empty file .*/(cluster/.*txt).*", "$1"), new byte[0]);

        backups.claim("murmur", ring("1", "a"));
    }
}
