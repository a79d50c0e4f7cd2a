package io.murmur.transport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads TLS certificates or users when their files change. It waits until two consecutive polls see the same size and
 * modification time, to avoid reading partly written files.
 *
 * <p>If loading fails, the previous value stays in effect, so that a mistake disconnects no clients. Loading is then
 * retried at every poll, because a fix such as {@code chmod} changes neither size nor modification time.
 *
 * <p>Thread-safe. Only {@link #current} does not block.
 */
public final class FileReloader<T> {

    private static final Logger LOG = LoggerFactory.getLogger(FileReloader.class);

    /** Loads the value from the files. */
    public interface Loader<T> {
        T load() throws IOException;
    }

    /** The file attributes used to detect a change. */
    private record FileState(FileTime modified, long bytes) {}

    private final String description;
    private final List<Path> files;
    private final Loader<T> loader;
    private volatile T current;
    /** The file states at the last poll. */
    private List<FileState> lastPolled;

    /** The file states at the last load attempt. */
    private List<FileState> lastAttempted;

    /** The error of the last load attempt, or null if it succeeded. */
    private @Nullable String failure;

    private int reloads;
    private volatile Consumer<Boolean> listener = isLoaded -> {};

    /**
     * Loads the initial value.
     *
     * @param description a plural noun for log messages, such as "certificates"
     * @throws IOException if loading fails
     */
    public FileReloader(String description, List<Path> files, Loader<T> loader) throws IOException {
        this.description = description;
        this.files = files;
        this.loader = loader;
        this.lastPolled = stat();
        this.lastAttempted = lastPolled;
        this.current = loader.load();
    }

    /** Sets the listener, which receives whether a reload has succeeded. A repeated failure is reported once. */
    public void setListener(Consumer<Boolean> onReload) {
        listener = onReload;
    }

    public T current() {
        return current;
    }

    /**
     * Reloads the value unconditionally.
     *
     * @throws IOException if loading fails; the previous value stays in effect
     */
    public synchronized void load() throws IOException {
        List<FileState> states = stat();
        current = loader.load();
        lastPolled = states;
        lastAttempted = states;
        failure = null;
        logReload();
    }

    /** Polls the files, and returns true if the value was reloaded. */
    public synchronized boolean refresh() {
        List<FileState> states = stat();
        boolean isStable = states.equals(lastPolled);
        lastPolled = states;
        return isStable && reloadIfChanged(states);
    }

    /** Reloads changed files without waiting for a second poll, for callers that do not poll regularly. */
    synchronized void reloadIfChanged() {
        reloadIfChanged(stat());
    }

    private boolean reloadIfChanged(List<FileState> states) {
        if (states.equals(lastAttempted) && failure == null) {
            return false;
        }
        // Record the state from before loading, so that the next poll detects a concurrent change.
        lastAttempted = states;
        try {
            current = loader.load();
        } catch (IOException e) {
            String error = String.valueOf(e.getMessage());
            if (!error.equals(failure)) {
                LOG.error("the {} could not be reloaded; the previous ones remain in use: {}", description, error);
                listener.accept(false);
            }
            failure = error;
            return false;
        }
        failure = null;
        logReload();
        return true;
    }

    private void logReload() {
        reloads++;
        LOG.info("the {} were reloaded (reload {})", description, reloads);
        listener.accept(true);
    }

    private List<FileState> stat() {
        return files.stream().map(FileReloader::stat).toList();
    }

    private static FileState stat(Path file) {
        try {
            return new FileState(Files.getLastModifiedTime(file), Files.size(file));
        } catch (IOException e) {
            // The file is missing or unreadable. The loader reports the error.
            return new FileState(FileTime.fromMillis(0), -1);
        }
    }
}
