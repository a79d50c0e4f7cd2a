package io.murmur.storage.file;

import io.murmur.spi.Disk;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves damaged files to the {@code damaged} directory, where the operator can inspect them. */
public final class Quarantine {

    private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);
    static final String FOLDER = "damaged";

    private Quarantine() {}

    /**
     * Quarantines a file that is no longer in use. If the move fails, the file is later deleted like any obsolete file.
     */
    public static void move(Disk disk, String folder, String name) {
        try {
            if (!disk.list(folder).contains(name)) {
                return;
            }
            disk.rename(name, FOLDER + name.substring(folder.length()));
            disk.syncFolder(FOLDER);
            disk.syncFolder(folder);
            LOG.warn("{} is damaged; it was moved to the directory '{}' and is no longer used", name, FOLDER);
        } catch (IOException e) {
            LOG.warn("{} is damaged and could not be moved to the directory '{}': {}", name, FOLDER, e.toString());
        }
    }
}
