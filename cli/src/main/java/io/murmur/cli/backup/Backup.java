package io.murmur.cli.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Key;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.node.http.api.SnapshotFiles.TableFile;
import io.murmur.storage.sstable.SavedFile;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The manifest of a backup.
 *
 * @param name the start time in UTC; the backup contains every write acknowledged before it
 * @param clusterVersion the cluster's version, which determines the formats of the files
 * @param files the SSTable files of all nodes, as named in the backup location; each data file is followed by its
 *     metadata file
 * @param caches the cache definitions, in the format of the {@code /caches} endpoint
 * @param settings the settings of the contacted node that do not identify it, by key; empty in an old backup
 * @param users the cluster's users with their hashes, as a JSON array; empty if they were not saved
 * @param snapshotDuration the time from the start until all nodes had created their snapshots
 */
public record Backup(
        String name,
        String cluster,
        int clusterVersion,
        List<SavedFile> files,
        List<CacheStatus> caches,
        Map<String, String> settings,
        String users,
        BackupOwners owners,
        Duration snapshotDuration) {

    /** The JSON field that the manifests of all versions have. */
    static final String CLUSTER_VERSION = "clusterVersion";

    /** Matches the name of a backup file: node id, checksum and original file name. */
    private static final Pattern FILE = Pattern.compile("(.+)-[0-9a-f]{8}-[^-]+");

    private static final DateTimeFormatter NAME = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HH-mm-ss-SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    /** Returns the name for a backup that starts at the given time. Names sort chronologically. */
    public static String nameAt(Instant startTime) {
        return NAME.format(startTime);
    }

    /** Returns whether this backup is certain to contain no write later than {@code other}. */
    public boolean isEntirelyBefore(Instant other) {
        return !startTime().plus(snapshotDuration).isAfter(other);
    }

    /** Returns the start time of this backup. */
    public Instant startTime() {
        return NAME.parse(name, Instant::from);
    }

    /**
     * Returns the name under which a node's file is backed up. It includes the checksum, because a node that has lost
     * its data may reuse file names.
     */
    static String nameOf(String node, int checksum, String file) {
        return node + "-" + String.format(Locale.ROOT, "%08x", checksum) + "-" + file;
    }

    /** Returns whether a name is that of a completely written SSTable file. */
    static boolean isFileName(String name) {
        return FILE.matcher(name).matches() && !name.endsWith(FolderStore.PART);
    }

    /** Returns whether a file came from a replica of {@code key}. A restore ignores the key in other files. */
    boolean isFromReplica(SavedFile file, Key key) {
        Matcher name = FILE.matcher(file.name());
        return name.matches() && owners.isOwner(name.group(1), key.slot(), replicasOf(Key.baseCache(key.cache())));
    }

    private int replicasOf(String cache) {
        for (CacheStatus definition : caches) {
            if (definition.name().equals(cache)) {
                return definition.replicas();
            }
        }
        return Integer.MAX_VALUE;
    }

    /** Returns the total size of this backup's files. */
    public long bytes() {
        return files.stream().mapToLong(SavedFile::bytes).sum();
    }

    /** The JSON of a manifest file, without its checksum. */
    private record Manifest(
            String backup,
            String cluster,
            int clusterVersion,
            long spreadMillis,
            List<CacheStatus> caches,
            Map<String, String> settings,
            String users,
            List<List<BackupOwners.Owner>> owners,
            List<TableFile> files) {}

    ObjectNode toJson() {
        List<TableFile> tables = files.stream().map(TableFile::of).toList();
        return ApiJson.tree(new Manifest(
                name,
                cluster,
                clusterVersion,
                snapshotDuration.toMillis(),
                caches,
                settings,
                users,
                owners.byPartition(),
                tables));
    }

    static Backup of(JsonNode json) throws JsonProcessingException {
        Manifest manifest = ApiJson.read(json, Manifest.class);
        return new Backup(
                manifest.backup(),
                manifest.cluster(),
                manifest.clusterVersion(),
                manifest.files().stream().map(TableFile::saved).toList(),
                manifest.caches(),
                manifest.settings(),
                manifest.users(),
                new BackupOwners(manifest.owners()),
                Duration.ofMillis(manifest.spreadMillis()));
    }
}
