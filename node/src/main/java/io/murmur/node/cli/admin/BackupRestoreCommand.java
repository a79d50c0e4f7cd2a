package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.client.MurmurClient;
import io.murmur.model.Cell;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import io.murmur.node.backup.Backup;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.ChangeArchive;
import io.murmur.node.backup.EntryWriter;
import io.murmur.protocol.feed.FollowerEntry;
import io.murmur.quorum.transaction.SavedValue;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Command that writes what a backup has to a cluster. */
@Command(
        name = "restore",
        mixinStandardHelpOptions = true,
        description = {
            "Write what a backup has to a cluster of any size.",
            "",
            "Caches that are not there are made, with their settings. A key that the backup has is overwritten, and others stay:"
                    + " clear a cache first if it is to be as it was."
        },
        footer = {"", "Example: ./murmur backup restore /backups/shop --cache sessions"})
final class BackupRestoreCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private NodeHttp node = new NodeHttp();

    @Option(names = "--backup", paramLabel = "NAME", description = "which one (default: the last)")
    private @Nullable String name;

    @Option(names = "--cache", paramLabel = "NAME", description = "this cache and its databases (default: all)")
    private @Nullable String cache;

    @Option(
            names = "--to",
            paramLabel = "MOMENT",
            description =
                    "as it was then, such as 2026-12-24T18:30:00Z: the last backup before, and what backup follow has saved since; a MULTI of the last seconds may be restored in part")
    private @Nullable OffsetDateTime moment;

    @Option(
            names = "--temp-folder",
            paramLabel = "FOLDER",
            description =
                    "where the tables from a bucket are kept meanwhile; needs room for the whole backup (default: ${DEFAULT-VALUE})")
    private Path temporary = Path.of(System.getProperty("java.io.tmpdir"));

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!Files.isDirectory(temporary) || !Files.isWritable(temporary)) {
            throw new ParameterException(
                    spec.commandLine(), "--temp-folder is a folder that can be written, not " + temporary);
        }
        PrintWriter out = spec.commandLine().getOut();
        BackupFolder backups = folder.open();
        Backup backup = moment == null || name != null ? backups.read(name) : backups.lastUntil(moment.toInstant());
        if (cache != null && !backup.caches().findValuesAsText("name").contains(cache)) {
            throw new IOException("the backup has no cache '" + cache + "'");
        }
        List<ChangeArchive.Replay> replays = moment == null ? List.of() : replays(backups, backup, moment.toInstant());
        Set<String> startedOver = replays.stream()
                .filter(ChangeArchive.Replay::startsOver)
                .map(ChangeArchive.Replay::cache)
                .collect(Collectors.toSet());
        // A wrong address or token shows now, and not after a long download.
        node.caches();
        long[] written = {0};
        @Nullable String[] refusals = {null};
        backups.read(backup, temporary, tables -> {
            makeCaches(backup);
            try (MurmurClient client = node.client()) {
                EntryWriter writer = new EntryWriter(client);
                tables.each(entry -> {
                    if (!isRestored(entry.key(), startedOver)) {
                        return;
                    }
                    Cell.Live value = SavedValue.of(entry.key(), entry.cell(), tables::get);
                    if (value != null) {
                        writer.write(entry.key().cache(), entry.key().bytes(), value.value(), value.expiresAtMillis());
                    }
                });
                for (ChangeArchive.Replay replay : replays) {
                    replay.writeTo(writer);
                }
                written[0] = writer.finish();
                refusals[0] = writer.refusals();
            }
        });
        out.println(backup.name() + ": " + written[0] + " entries were written");
        replays.forEach(
                replay -> out.println("cache '" + replay.cache() + "' has all changes until " + replay.completeUntil()
                        + (replay.segments().isEmpty() ? "" : "; of a MULTI or script after that it may have a part")));
        out.flush();
        if (refusals[0] != null) {
            throw new IOException(refusals[0]);
        }
        return 0;
    }

    /**
     * Returns whether a key of the backup is written. Positions of followers are not: a follower would go on as if it had not been told of anything since the backup.
     *
     * @param startedOver caches whose entries all come from saved changes; those have no scripts
     */
    private boolean isRestored(Key key, Set<String> startedOver) {
        return isWanted(key.cache())
                && (ReservedKey.is(key) ? !FollowerEntry.isKey(key) : !startedOver.contains(key.cache()));
    }

    private boolean isWanted(String named) {
        return cache == null
                || cache.equals(named)
                || cache.equals(Database.of(named).parent());
    }

    private List<ChangeArchive.Replay> replays(BackupFolder backups, Backup backup, Instant until) throws IOException {
        if (!backup.isWhollyBefore(until)) {
            throw new IOException("backup " + backup.name() + " is from after " + until + "; leave out --backup");
        }
        List<String> saved = backup.caches().findValuesAsText("name");
        List<ChangeArchive.Replay> replays = new ArrayList<>();
        for (String named : saved) {
            if (isWanted(named)) {
                replays.add(backups.changes(named).between(backup.moment(), until));
            }
        }
        for (ChangeArchive archive : backups.changes()) {
            if (isWanted(archive.cache()) && !saved.contains(archive.cache())) {
                spec.commandLine()
                        .getErr()
                        .println("cache '" + archive.cache() + "' is left out: it is not in backup " + backup.name());
            }
        }
        return replays;
    }

    private void makeCaches(Backup backup) throws IOException, InterruptedException {
        Set<String> there = new HashSet<>();
        node.caches()
                .path("caches")
                .forEach(known -> there.add(known.path("name").asText()));
        int replicas = node.ring().path("replicas").asInt();
        for (JsonNode saved : backup.caches()) {
            String named = saved.path("name").asText();
            if (isWanted(named) && !there.contains(named)) {
                node.changeCache(creation(saved, replicas));
            }
        }
    }

    /** @param most replicas that the cluster has of anything */
    private static JsonNode creation(JsonNode saved, int most) {
        ObjectNode change = NodeHttp.JSON
                .createObjectNode()
                .put("change", "create")
                .put("cache", saved.path("name").asText())
                .put("replicas", Math.min(most, saved.path("replicas").asInt()));
        for (String setting : List.of("read", "write", "durability")) {
            change.put(setting, saved.path(setting).asText());
        }
        String events = saved.path("events").asText();
        change.put("events", events.isEmpty() ? "none" : events);
        double seconds = saved.path("timeToLiveSeconds").asDouble();
        change.put("ttl", seconds == 0 ? "none" : Math.round(seconds * 1000) + "ms");
        // A database would otherwise inherit the limits of its parent.
        change.put("max-bytes", "none").put("max-entries", "none");
        if (saved.path("maxBytes").isNumber()) {
            change.put("max-bytes", saved.path("maxBytes").asLong() + "B");
        }
        if (saved.path("maxEntries").isNumber()) {
            change.put("max-entries", saved.path("maxEntries").asLong());
        }
        if (saved.has("eviction")) {
            change.put("eviction", saved.path("eviction").asText());
        }
        return change;
    }
}
