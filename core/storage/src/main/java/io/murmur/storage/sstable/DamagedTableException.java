package io.murmur.storage.sstable;

import io.murmur.spi.Storage.StorageFault;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/** Signals that an SSTable file is corrupt. */
public final class DamagedTableException extends IOException {

    private final long number;

    DamagedTableException(long number, String message, Throwable cause) {
        super(message, cause);
        this.number = number;
    }

    public long number() {
        return number;
    }

    /** Returns the fault with which to reject a request whose SSTable read failed. */
    static StorageFault faultOf(IOException failure) {
        return failure instanceof DamagedTableException ? StorageFault.DAMAGED : StorageFault.OVERLOADED;
    }

    /**
     * Returns whether a failure is due to a lack of file descriptors, memory or permissions. The file is then intact.
     * Quarantining it would lose data, possibly on all replicas, since they are configured alike.
     */
    static boolean isEnvironmentFailure(Throwable failure) {
        for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
            boolean isEnvironmental = switch (cause) {
                case OutOfMemoryError ignored -> true;
                case NoSuchFileException ignored -> false;
                case FileSystemException ignored -> true;
                case FileNotFoundException e ->
                    String.valueOf(e.getMessage()).contains("Too many open files")
                            || String.valueOf(e.getMessage()).contains("Permission denied");
                default -> false;
            };
            if (isEnvironmental) {
                return true;
            }
        }
        return false;
    }
}
