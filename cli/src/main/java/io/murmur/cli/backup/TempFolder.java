package io.murmur.cli.backup;

import io.murmur.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A new directory that only this user can read. It is deleted with its contents when it is closed or the JVM shuts down. */
public final class TempFolder implements AutoCloseable {

    private final Path path;
    private final Thread onExit;

    /** Creates a directory in {@code parent}, whose name starts with {@code prefix}. */
    public TempFolder(Path parent, String prefix) throws IOException {
        Path created = Files.createTempDirectory(parent, prefix);
        this.path = created;
        this.onExit = new Thread(() -> deleteWhileInUse(created));
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    /** Renames the directory first, so that threads that still run during the shutdown cannot add files to it. */
    private static void deleteWhileInUse(Path folder) {
        Path renamed = folder.resolveSibling(folder.getFileName() + ".deleted");
        Snapshots.deleteRecursively(folder.toFile().renameTo(renamed.toFile()) ? renamed : folder);
    }

    public Path path() {
        return path;
    }

    @Override
    public void close() {
        Snapshots.deleteRecursively(path);
        Runtime.getRuntime().removeShutdownHook(onExit);
    }
}
