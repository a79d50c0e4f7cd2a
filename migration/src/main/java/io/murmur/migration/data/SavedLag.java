package io.murmur.migration.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;

/**
 * Keeps a follower's lag across a restart. The modification time of an empty file is the time before which all changes
 * were applied.
 */
public final class SavedLag {
    private static final String FILE_NAME = "caught-up";

    private SavedLag() {}

    /** Saves the current lag in a folder. */
    public static void write(Path folder, Duration lag) throws IOException {
        Path file = Files.write(folder.resolve(FILE_NAME), new byte[0]);
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(lag)));
    }

    /** Returns the saved lag plus the time since it was saved, or zero if the folder has none. */
    public static Duration read(Path folder) {
        long millis = folder.resolve(FILE_NAME).toFile().lastModified();
        return Duration.ofMillis(millis == 0 ? 0 : Math.max(0, System.currentTimeMillis() - millis));
    }
}
