package io.murmur.scenarios;

import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.Disk;
import java.io.IOException;

/** A disk that silently skips fsync for the files written in one directory. */
final class UnsyncedDisk extends ForwardingDisk {

    private final String folder;

    UnsyncedDisk(Disk disk, String folder) {
        super(disk);
        this.folder = folder;
    }

    @Override
    public Appender create(String name) throws IOException {
        Appender file = super.create(name);
        return name.startsWith(folder) ? new Unsynced(file) : file;
    }

    @Override
    public Appender overwrite(String name) throws IOException {
        Appender file = super.overwrite(name);
        return name.startsWith(folder) ? new Unsynced(file) : file;
    }

    private static final class Unsynced extends ForwardingAppender {

        Unsynced(Appender file) {
            super(file);
        }

        @Override
        public void sync() {}
    }
}
