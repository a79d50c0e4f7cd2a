package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupCells;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchive;
import io.murmur.cli.common.Subcommand;
import io.murmur.client.MurmurClient;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.model.Cell;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.TagGeneration;
import io.murmur.model.ring.Caches;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.protocol.wire.TagEnvelope;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur backup restore}: writes a backup's entries to a cluster. */
@Command(
        name = "restore",
        description = {
            "Restore a backup into a cluster of any size.",
            "",
            "Missing caches are created with their saved settings. Keys in the backup are overwritten"
                    + " and other keys are kept. For an exact restore, clear the cache first."
        },
        footer = {"", "Example: ./murmur backup restore /backups/shop --cache sessions"})
final class BackupRestoreCommand extends Subcommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--backup", paramLabel = "NAME", description = "the backup to restore (default: the latest)")
    private @Nullable String name;

    @Option(
            names = "--cache",
            paramLabel = "NAME",
            description = "restore only this cache and its databases (default: all)")
    private @Nullable String cache;

    @Option(
            names = "--to",
            paramLabel = "MOMENT",
            description = "point in time to restore, such as 2026-12-24T18:30:00Z. Uses the preceding backup and"
                    + " the changes archived by backup follow. A MULTI from the final seconds may be partially"
                    + " restored. Entries with tags are omitted")
    private @Nullable OffsetDateTime targetTime;

    @Option(
            names = "--temp-folder",
            paramLabel = "FOLDER",
            description = "directory for downloaded or decrypted SSTables, and for large collections with --to;"
                    + " needs space for the whole backup (default: ${DEFAULT-VALUE})")
    private Path tempDirectory = Path.of(System.getProperty("java.io.tmpdir"));

    private long rejections;
    private BulkEntryWriter.@Nullable Rejection firstRejection;

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkUsage(
                Files.isDirectory(tempDirectory) && Files.isWritable(tempDirectory),
                "--temp-folder must be a writable directory, not " + tempDirectory);
        PrintWriter out = out();
        BackupRepository backups = folder.open();
        Backup backup =
                targetTime == null || name != null ? backups.read(name) : backups.latestBefore(targetTime.toInstant());
        if (cache != null && !CacheStatus.names(backup.caches()).contains(cache)) {
            throw new IOException("the backup has no cache '" + cache + "'");
        }
        List<ChangeArchive.Replay> replays =
                targetTime == null ? List.of() : replays(backups, backup, targetTime.toInstant());
        Set<String> startedOver = replays.stream()
                .filter(ChangeArchive.Replay::startsWithSnapshot)
                .map(ChangeArchive.Replay::cache)
                .collect(Collectors.toSet());
        // Fail fast on a wrong address or token, before the long download.
        node.caches();
        long[] written = {0};
        backups.read(backup, tempDirectory, tables -> {
            createMissingCaches(backup);
            try (MurmurClient client = node.client()) {
                BulkEntryWriter writer = new BulkEntryWriter(client, this::count);
                BackupCells cells = new BackupCells(tables);
                cells.forEach((key, value) -> {
                    if (!isRestored(key, startedOver)) {
                        return;
                    }
                    List<TagGeneration> tags = TagEnvelope.tags(value);
                    if (key.kind() == KeyKind.SCRIPT) {
                        // A script of EVAL has a TTL. Restoring it would keep it forever.
                        if (value.expiresAtMillis() == Cell.NEVER) {
                            writer.writeScript(key, value.bytes());
                        }
                    } else if (areTagsValid(key, value, cells)) {
                        writer.write(
                                key.cache(),
                                key.bytes(),
                                TagEnvelope.unwrap(value).value(),
                                value.expiresAtMillis(),
                                BackupCells.pages(tables, key.cache()),
                                tags.stream().map(TagGeneration::tag).toArray(String[]::new));
                    }
                });
                for (ChangeArchive.Replay replay : replays) {
                    replay.writeTo(writer, BackupCells.pages(tables, replay.cache()), tempDirectory);
                }
                written[0] = writer.finish();
            }
        });
        out.println(backup.name() + ": " + written[0] + " entries were written");
        replays.forEach(
                replay -> out.println("cache '" + replay.cache() + "' has all changes until " + replay.completeUntil()
                        + (replay.segments().isEmpty() ? "" : "; a later MULTI or script may be partially restored")));
        out.flush();
        if (firstRejection != null) {
            throw new IOException(rejections + " entries were rejected; the first is '"
                    + new String(firstRejection.key(), StandardCharsets.UTF_8) + "': " + firstRejection.reason());
        }
        return 0;
    }

    /** Counts a rejected entry. The other entries are still restored. */
    private void count(BulkEntryWriter.Rejection rejection) {
        if (rejections++ == 0) {
            firstRejection = rejection;
        }
    }

    /**
     * Returns whether to restore a key, which must be an entry or a script. Change-feed positions would rewind
     * consumers to the time of the backup, the holders and tokens of locks are outdated, and tag records would revive
     * invalidated entries.
     *
     * @param startedOver caches whose entries all come from the change archive, which contains no scripts
     */
    private boolean isRestored(Key key, Set<String> startedOver) {
        return isWanted(SystemCache.parentOf(key.cache()))
                && (key.kind() == KeyKind.SCRIPT
                        || (key.isEntry() && !Caches.isInternal(key.cache()) && !startedOver.contains(key.cache())));
    }

    /** Returns whether all tags are known to be valid. The change archive does not record invalidations. */
    private boolean areTagsValid(Key key, Cell.Live value, BackupCells backup) throws IOException {
        return targetTime == null ? backup.hasValidTags(key.cache(), value) : !TagEnvelope.isEnvelope(value);
    }

    private boolean isWanted(String cacheName) {
        return cache == null
                || cache.equals(cacheName)
                || cache.equals(Database.of(cacheName).parent());
    }

    private List<ChangeArchive.Replay> replays(BackupRepository backups, Backup backup, Instant until)
            throws IOException {
        if (!backup.isEntirelyBefore(until)) {
            throw new IOException("backup " + backup.name() + " is newer than " + until + "; omit --backup");
        }
        List<String> saved = CacheStatus.names(backup.caches());
        List<ChangeArchive.Replay> replays = new ArrayList<>();
        for (String cacheName : saved) {
            if (isWanted(cacheName)) {
                replays.add(backups.changes(cacheName).between(backup.startTime(), until));
            }
        }
        for (ChangeArchive archive : backups.changes()) {
            if (isWanted(archive.cache()) && !saved.contains(archive.cache())) {
                command()
                        .getErr()
                        .println("cache '" + archive.cache() + "' was skipped: it is not in backup " + backup.name());
            }
        }
        return replays;
    }

    private void createMissingCaches(Backup backup) throws IOException, InterruptedException {
        List<String> existing = CacheStatus.names(node.caches().caches());
        int replicas = node.ring().replicas();
        for (CacheStatus saved : backup.caches()) {
            String cacheName = saved.name();
            if (isWanted(cacheName) && !existing.contains(cacheName)) {
                node.changeCache(createRequest(saved, replicas));
            }
        }
    }

    /**
     * Builds the request that creates a backed-up cache.
     *
     * @param maxReplicas the target cluster's replication factor
     */
    private static JsonNode createRequest(CacheStatus saved, int maxReplicas) {
        ObjectNode change = AdminHttpClient.changeRequest("create")
                .put("cache", saved.name())
                .put("replicas", Math.min(maxReplicas, saved.replicas()));
        change.put("read", saved.read()).put("write", saved.write()).put("durability", saved.durability());
        change.put("events", saved.events().isEmpty() ? "none" : saved.events());
        change.put("compression", saved.compression());
        Double seconds = saved.timeToLiveSeconds();
        change.put("ttl", seconds == null || seconds == 0 ? "none" : Math.round(seconds * 1000) + "ms");
        // Set the limits explicitly: the cache of a numbered Redis database would otherwise inherit those of its parent
        // cache.
        CacheStatus.Size size = saved.size();
        change.put("max-bytes", size == null || size.maxBytes() == null ? "none" : size.maxBytes() + "B");
        change.put("max-entries", size == null ? "none" : Objects.toString(size.maxEntries(), "none"));
        if (size != null) {
            change.put("eviction", size.eviction());
        }
        return change;
    }
}
