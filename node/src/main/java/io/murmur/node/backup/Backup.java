package io.murmur.node.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.storage.sstable.SavedFile;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A backup, as its list says.
 *
 * @param name the moment, in UTC: all that was acknowledged before is in it
 * @param files of the tables of all nodes, by the names that they have in the backups' folder; data and facts of a table in turn
 * @param caches with their settings, as the page {@code /caches} has them
 * @param spread so long after its moment all nodes had made their snapshots
 */
public record Backup(
        String name, String cluster, List<SavedFile> files, ArrayNode caches, BackupOwners owners, Duration spread) {

    /** What a file is called: its node's id, its checksum, and its name there. */
    private static final Pattern FILE = Pattern.compile("(.+)-[0-9a-f]{8}-[^-]+");

    private static final DateTimeFormatter NAME = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HH-mm-ss-SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    /** Returns the name of a backup that begins at this moment. Names sort as their moments do. */
    public static String nameAt(Instant moment) {
        return NAME.format(moment);
    }

    /** Returns whether it has nothing that was written after a moment. */
    public boolean isWhollyBefore(Instant other) {
        return !moment().plus(spread).isAfter(other);
    }

    /** Returns when it began. */
    public Instant moment() {
        return NAME.parse(name, Instant::from);
    }

    /** Returns the name that a node's file has in a backups' folder. A node that came back without its data may use a name again. */
    public static String nameOf(String node, int checksum, String file) {
        return node + "-" + String.format(Locale.ROOT, "%08x", checksum) + "-" + file;
    }

    /** Returns whether what a file says of a key counts: its node owned it. */
    boolean counts(SavedFile file, Key key) {
        Matcher name = FILE.matcher(file.name());
        return name.matches() && owners.isOwner(name.group(1), key.slot(), replicasOf(ClearMark.cacheOf(key.cache())));
    }

    private int replicasOf(String cache) {
        for (JsonNode one : caches) {
            if (one.path("name").asText().equals(cache)) {
                return one.path("replicas").asInt();
            }
        }
        return Integer.MAX_VALUE;
    }

    /** Returns what it has to fetch and keep, in bytes. */
    public long bytes() {
        return files.stream().mapToLong(SavedFile::bytes).sum();
    }

    ObjectNode toJson() {
        ObjectNode json =
                JsonNodeFactory.instance.objectNode().put("backup", name).put("cluster", cluster);
        json.put("spreadMillis", spread.toMillis());
        json.set("caches", caches);
        json.set("owners", owners.toJson());
        ArrayNode lines = json.putArray("files");
        for (SavedFile file : files) {
            lines.addObject()
                    .put("name", file.name())
                    .put("bytes", file.bytes())
                    .put("crc32c", Integer.toUnsignedLong(file.checksum()));
        }
        return json;
    }

    static Backup of(JsonNode json) {
        List<SavedFile> files = new ArrayList<>();
        for (JsonNode file : json.path("files")) {
            files.add(
                    new SavedFile(file.path("name").asText(), file.path("bytes").asLong(), (int)
                            file.path("crc32c").asLong()));
        }
        ArrayNode caches = JsonNodeFactory.instance.arrayNode();
        json.path("caches").forEach(caches::add);
        return new Backup(
                json.path("backup").asText(),
                json.path("cluster").asText(),
                files,
                caches,
                BackupOwners.of(json.path("owners")),
                Duration.ofMillis(json.path("spreadMillis").asLong()));
    }
}
