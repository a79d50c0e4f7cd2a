package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.murmur.node.backup.Backup;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.BackupOwners;
import io.murmur.node.cli.admin.ClusterSnapshots.Snapshot;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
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
        footer = {
            "",
            "Example: ./murmur backup create /backups/shop",
            "         ./murmur backup create s3://backups/shop"
        })
final class BackupCreateCommand implements Callable<Integer> {

    private static final Duration KEEP_EVERY = Duration.ofSeconds(20);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private NodeHttp node = new NodeHttp();

    @Option(
            names = "--grace",
            paramLabel = "MILLIS",
            defaultValue = "2000",
            description =
                    "a node that answers so many milliseconds later than the others is left out, if the backup can do"
                            + " without it. With 2500 or more a node that hangs may make the backup fail (default: ${DEFAULT-VALUE})")
    private long graceMillis;

    private long keptNanos = System.nanoTime();
    private long fetchedBytes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (graceMillis < 1) {
            throw new ParameterException(spec.commandLine(), "--grace is at least 1 ms, not " + graceMillis);
        }
        PrintWriter out = spec.commandLine().getOut();
        BackupFolder backups = folder.open();
        Instant moment = Instant.now();
        String name = Backup.nameAt(moment);
        ClusterPage cluster = node.cluster();
        ArrayNode caches = (ArrayNode) node.caches().path("caches");
        // Before the snapshots: nodes that become owners later may not have had the data when they made theirs.
        BackupOwners owners = BackupOwners.ofRing(node.ring());
        Function<Set<String>, Optional<String>> lacking = away -> cacheThatLacksOwners(owners, caches, cluster, away);
        try (ClusterSnapshots made = new ClusterSnapshots(
                node,
                Duration.ofMillis(graceMillis),
                away -> lacking.apply(away).isEmpty())) {
            Queue<Snapshot> unfetched = new ArrayDeque<>(made.make(cluster));
            Duration spread = Duration.between(moment, Instant.now());
            List<SavedFile> files = new ArrayList<>();
            int nodes = 0;
            while (!unfetched.isEmpty()
                    && lacking.apply(made.missing().keySet()).isEmpty()) {
                nodes += fetchNext(backups, made, unfetched, files) ? 1 : 0;
            }
            Optional<String> cache = lacking.apply(made.missing().keySet());
            if (cache.isPresent()) {
                throw new IOException("no backup was made: of some keys of cache '" + cache.get()
                        + "' too many owners are missing: " + made.missing());
            }
            made.missing().forEach((member, why) -> out.println("without " + member + ": " + why));
            Backup backup = new Backup(name, cluster.cluster(), files, caches, owners, spread);
            backups.write(backup);
            out.println(name + ": " + nodes + " nodes, " + TextTable.bytes(backup.bytes()) + ", of which "
                    + TextTable.bytes(fetchedBytes) + " were fetched; changes of several keys waited for "
                    + made.pause().toMillis() + " ms");
        }
        out.flush();
        return 0;
    }

    /** Returns a cache of which these nodes may be the only ones to have a write that a majority of owners has acknowledged. */
    private static Optional<String> cacheThatLacksOwners(
            BackupOwners owners, JsonNode caches, ClusterPage cluster, Set<String> missing) {
        List<String> away = cluster.nodes().stream()
                .filter(line -> missing.contains(line.name()))
                .map(ClusterPage.Line::id)
                .toList();
        for (JsonNode cache : caches) {
            if (owners.areTooMany(away, cache.path("replicas").asInt())) {
                return Optional.of(cache.path("name").asText());
            }
        }
        return Optional.empty();
    }

    /** Fetches the files of the next snapshot and adds them to a list. Returns false, and adds none, when its node does not give them all. */
    private boolean fetchNext(
            BackupFolder backups, ClusterSnapshots made, Queue<Snapshot> unfetched, List<SavedFile> files)
            throws IOException, InterruptedException {
        Snapshot snapshot = unfetched.element();
        List<SavedFile> fetched = new ArrayList<>();
        try {
            for (JsonNode line : snapshot.page().path("files")) {
                keep(made, unfetched);
                if (!made.counts(snapshot)) {
                    return false;
                }
                String name = line.path("name").asText();
                int checksum = (int) line.path("crc32c").asLong();
                String kept = Backup.nameOf(snapshot.member().id(), checksum, name);
                SavedFile file = new SavedFile(kept, line.path("bytes").asLong(), checksum);
                fetchedBytes += backups.fetch(file, from -> {
                    keep(made, unfetched);
                    return node.snapshotPart(snapshot.at(), snapshot.id(), name, from);
                });
                fetched.add(file);
            }
        } catch (BackupFolder.SourceFailure e) {
            made.leaveOut(snapshot.member(), e);
        } finally {
            unfetched.remove();
        }
        if (made.counts(snapshot)) {
            files.addAll(fetched);
        }
        return made.counts(snapshot);
    }

    /** Tells nodes that their snapshots are still wanted: a node ends a snapshot of which it hears nothing for 2 min. */
    private void keep(ClusterSnapshots made, Queue<Snapshot> unfetched) throws InterruptedException {
        long now = System.nanoTime();
        if (now - keptNanos < KEEP_EVERY.toNanos()) {
            return;
        }
        keptNanos = now;
        for (Snapshot snapshot : unfetched) {
            JsonNode file = snapshot.page().path("files").path(0);
            if (made.counts(snapshot) && !file.isMissingNode()) {
                try {
                    node.snapshotPart(
                            snapshot.at(),
                            snapshot.id(),
                            file.path("name").asText(),
                            file.path("bytes").asLong());
                } catch (IOException e) {
                    made.leaveOut(snapshot.member(), e);
                }
            }
        }
    }
}
