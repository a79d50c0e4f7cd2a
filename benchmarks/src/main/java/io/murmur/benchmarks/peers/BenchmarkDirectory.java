package io.murmur.benchmarks.peers;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Prepares the servers' data directory. Empties it only if a marker file shows that this benchmark created it. */
final class BenchmarkDirectory {

    private static final String MARKER_FILE = "murmur-peers";

    private BenchmarkDirectory() {}

    static void prepare(Path folder) throws IOException {
        Files.createDirectories(folder);
        List<Path> content;
        try (Stream<Path> list = Files.list(folder)) {
            content = list.toList();
        }
        Path mark = folder.resolve(MARKER_FILE);
        if (!content.isEmpty() && !Files.exists(mark)) {
            throw new IOException(folder + " contains unrelated files; empty it or choose another with --data");
        }
        for (Path path : content) {
            delete(path);
        }
        Files.writeString(mark, "made by ./murmur bench peers; may be deleted\n");
    }

    static void delete(Path folder) throws IOException {
        MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
}
