package io.murmur.cli.backup;

import io.murmur.node.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A new directory, which is deleted with its contents when it is closed or the JVM shuts down. */
public final class TempFolder implements AutoCloseable {

    private final Path path;
    private final Thread onExit;

    /** Creates a directory in {@code parent}, whose name starts with {@code prefix}. */
    public TempFolder(Path parent, String prefix) throws IOException {
        Path created = Files.createTempDirectory(parent, prefix);
        this.path = created;
        this.onExit = new Thread(() -> Snapshots.deleteRecursively(created));
        Runtime.getRuntime().addShutdownHook(onExit);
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
