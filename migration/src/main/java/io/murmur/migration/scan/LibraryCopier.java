package io.murmur.migration.scan;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.Sets;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.redis.rdb.LibraryPayload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Copies function libraries. All caches of a cluster share them, so it deletes only those that it has copied, and
 * records their names in a file. Not thread-safe.
 */
final class LibraryCopier {
    private static final Pattern NAME = Pattern.compile("name=[\"']?(\\w+)", Pattern.CASE_INSENSITIVE);

    private final Connector target;
    private final Path file;

    /** Opens a connection to the target's Redis port. */
    interface Connector {
        RedisConnection connect() throws IOException;
    }

    LibraryCopier(Connector target, Path folder) {
        this.target = target;
        this.file = folder.resolve("libraries");
    }

    /** Replaces the libraries of the previous call. Of several with the same name, the first one is used. */
    void copy(List<byte[]> libraries) throws IOException {
        Map<String, String> wanted = byName(libraries);
        Set<String> copied = Files.exists(file) ? Set.copyOf(Files.readAllLines(file)) : Set.of();
        if (wanted.isEmpty() && copied.isEmpty()) {
            return;
        }
        record(Sets.union(copied, wanted.keySet()));
        try (RedisConnection connection = target.connect()) {
            byte[] payload = (byte[]) Objects.requireNonNull(connection.call("FUNCTION", "DUMP"));
            Map<String, String> present = byName(LibraryPayload.read(payload, Integer.MAX_VALUE));
            for (String name : copied) {
                if (present.containsKey(name) && !wanted.containsKey(name)) {
                    connection.call("FUNCTION", "DELETE", name);
                }
            }
            if (!present.entrySet().containsAll(wanted.entrySet())) {
                List<byte[]> sources = wanted.values().stream()
                        .map(code -> code.getBytes(ISO_8859_1))
                        .toList();
                connection.call("FUNCTION", "RESTORE", LibraryPayload.write(sources), "REPLACE");
            }
        } catch (ErrorReplyException e) {
            throw e.hasCode("ERR", "NOPERM")
                    ? new MigrationException(
                            "Murmur rejected the function libraries " + wanted.keySet() + ": " + e.getMessage())
                    : e;
        }
        record(wanted.keySet());
    }

    private void record(Set<String> names) throws IOException {
        Path temporary = Files.write(file.resolveSibling("libraries.tmp"), names);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static Map<String, String> byName(List<byte[]> libraries) {
        Map<String, String> byName = new HashMap<>();
        for (byte[] library : libraries) {
            String code = new String(library, ISO_8859_1);
            Matcher name = NAME.matcher(code);
            byName.putIfAbsent(name.find() ? name.group(1) : "", code);
        }
        return byName;
    }
}
