package io.murmur.storage.sstable;

import io.murmur.cluster.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.DBMaker;
import org.mapdb.volume.ByteArrayVol;
import org.mapdb.volume.SingleByteArrayVol;
import org.mapdb.volume.Volume;

/**
 * The MapDB store of an SSTable being written. On a real disk it is a file. Otherwise it is an in-memory image written
 * through {@link Disk}, so that the simulator can tear and lose SSTables like any other file.
 *
 * <p>Files are written through a channel, and memory-mapped only for reading. A full disk then causes an I/O error that
 * can be handled, instead of a memory fault ({@link PagedVolume}, docs/decisions/0003).
 */
final class SsTableImage {

    private final Disk disk;
    private final String name;
    private final Volume volume;
    private final DB db;
    private long unsyncedBytes;

    private SsTableImage(Disk disk, String name, Volume volume) {
        this.disk = disk;
        this.name = name;
        this.volume = volume;
        this.db = DBMaker.volumeDB(volume, false).concurrencyDisable().make();
    }

    /** Creates an empty store for the named file. */
    static SsTableImage create(Disk disk, String name) throws IOException {
        disk.delete(name);
        Optional<Path> path = disk.path(name);
        if (path.isEmpty()) {
            return new SsTableImage(disk, name, ByteArrayVol.FACTORY.makeVolume(null, false));
        }
        // Creating a file also creates its directory.
        disk.create(name).close();
        disk.delete(name);
        PagedVolume file = new PagedVolume(path.get(), false);
        try {
            return new SsTableImage(disk, name, file);
        } catch (DBException e) {
            file.abandon();
            file.close();
            disk.delete(name);
            throw new IOException(name + ": " + e.getMessage(), e);
        }
    }

    DB db() {
        return db;
    }

    /** Counts written bytes and syncs periodically, so that {@link #finish} has little left to sync. */
    void onWritten(int bytes) throws IOException {
        unsyncedBytes += bytes;
        if (unsyncedBytes >= Disk.MAX_UNSYNCED_BYTES && volume instanceof PagedVolume) {
            unsyncedBytes = 0;
            disk.sync(name);
        }
    }

    /** Syncs the file's content, but not its directory entry. */
    void finish() throws IOException {
        db.commit();
        if (volume instanceof PagedVolume) {
            db.close();
            disk.sync(name);
        } else {
            writeThrough(volume);
            db.close();
        }
    }

    /** Closes and deletes the store, in any state. */
    void abandon() throws IOException {
        if (volume instanceof PagedVolume file) {
            file.abandon();
        }
        db.close();
        volume.close();
        disk.delete(name);
    }

    private void writeThrough(Volume image) throws IOException {
        try (Disk.Appender file = disk.create(name)) {
            byte[] chunk = new byte[1 << 16];
            long length = image.length();
            for (long at = 0; at < length; at += chunk.length) {
                int size = (int) Math.min(chunk.length, length - at);
                image.getData(at, chunk, 0, size);
                file.append(ByteBuffer.wrap(chunk, 0, size));
            }
            file.sync();
        }
    }

    /**
     * Opens a finished file for reading, which needs no locks.
     *
     * @param isMapped whether to memory-map the file, instead of reading it through a channel
     */
    static DB open(Disk disk, String name, boolean isMapped) throws IOException {
        Optional<Path> path = disk.path(name);
        if (path.isPresent() && isMapped) {
            return DBMaker.fileDB(path.get().toFile())
                    .fileMmapEnable()
                    .fileLockDisable()
                    .concurrencyDisable()
                    .readOnly()
                    .make();
        }
        Volume volume =
                path.isPresent() ? new PagedVolume(path.get(), true) : new SingleByteArrayVol(disk.readAll(name));
        try {
            return DBMaker.volumeDB(volume, true)
                    .concurrencyDisable()
                    .readOnly()
                    .make();
        } catch (RuntimeException e) {
            volume.close();
            throw e;
        }
    }
}
