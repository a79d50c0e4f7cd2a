package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.murmur.node.backup.Backup;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.BackupOwners;
import io.murmur.node.cli.admin.ClusterSnapshots.Snapshot;
import io.murmur.storage.SavedFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Command that makes a backup. */
@Command(
        name = "create",
        mixinStandardHelpOptions = true,
        description = {
            "Make a backup of all caches, while clients write.",
            "",
            "All that was acknowledged at QUORUM before this began is in it. Tables never change, so the next backup to the same folder"
                    + " fetches only new ones. Half of each key's owners may be away."
        },
        footer = {"", "Example: ./murmur backup create /backups/shop"})
final class BackupCreateCommand implements Callable<Integer> {

    private static final Duration KEEP_EVERY = Duration.ofSeconds(20);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private NodeHttp node = new NodeHttp();

    private long keptNanos = System.nanoTime();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        BackupFolder backups = folder.open();
        Instant moment = Instant.now();
        String name = Backup.nameAt(moment);
        ClusterPage cluster = node.cluster();
        ArrayNode caches = (ArrayNode) node.caches().path("caches");
        try (ClusterSnapshots made = new ClusterSnapshots(node)) {
            List<Snapshot> snapshots = made.make(cluster);
            Map<String, String> missing = made.missing();
            Duration spread = Duration.between(moment, Instant.now());
            BackupOwners owners = BackupOwners.ofRing(node.ring());
            checkOwners(owners, caches, cluster, missing);
            missing.forEach((member, why) -> out.println("without " + member + ": " + why));
            long[] fetched = {0};
            List<SavedFile> files = new ArrayList<>();
            for (Snapshot snapshot : snapshots) {
                for (JsonNode line : snapshot.page().path("files")) {
                    keep(snapshots);
                    files.add(fetch(backups, snapshot, line, fetched, snapshots));
                }
            }
            Backup backup = new Backup(name, cluster.cluster(), files, caches, owners, spread);
            backups.write(backup);
            out.println(name + ": " + snapshots.size() + " nodes, " + TextTable.bytes(backup.bytes()) + ", of which "
                    + TextTable.bytes(fetched[0]) + " were fetched; changes of several keys waited for "
                    + made.pause().toMillis() + " ms");
        }
        out.flush();
        return 0;
    }

    /** A write is at a majority of its owners: of each key one of these has to be among those who answer. */
    private static void checkOwners(
            BackupOwners owners, JsonNode caches, ClusterPage cluster, Map<String, String> missing) throws IOException {
        List<String> away = cluster.nodes().stream()
                .filter(line -> missing.containsKey(line.name()))
                .map(ClusterPage.Line::id)
                .toList();
        for (JsonNode cache : caches) {
            if (owners.areTooMany(away, cache.path("replicas").asInt())) {
                throw new IOException("no backup was made: of some keys of cache '"
                        + cache.path("name").asText() + "' too many owners are missing: " + missing);
            }
        }
    }

    /** A node ends a snapshot of which it hears nothing for 2 min, and the others may take longer. */
    private void keep(List<Snapshot> snapshots) throws IOException, InterruptedException {
        long now = System.nanoTime();
        if (now - keptNanos < KEEP_EVERY.toNanos()) {
            return;
        }
        keptNanos = now;
        for (Snapshot snapshot : snapshots) {
            JsonNode file = snapshot.page().path("files").path(0);
            if (!file.isMissingNode()) {
                node.snapshotPart(
                        snapshot.at(),
                        snapshot.id(),
                        file.path("name").asText(),
                        file.path("bytes").asLong());
            }
        }
    }

    private SavedFile fetch(BackupFolder backups, Snapshot snapshot, JsonNode line, long[] fetched, List<Snapshot> all)
            throws IOException, InterruptedException {
        String name = line.path("name").asText();
        int checksum = (int) line.path("crc32c").asLong();
        String kept = Backup.nameOf(snapshot.member().id(), checksum, name);
        SavedFile file = new SavedFile(kept, line.path("bytes").asLong(), checksum);
        fetched[0] += backups.fetch(file, from -> {
            keep(all);
            return node.snapshotPart(snapshot.at(), snapshot.id(), name, from);
        });
        return file;
    }
}
