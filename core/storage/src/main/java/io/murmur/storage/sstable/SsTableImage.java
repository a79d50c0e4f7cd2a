package io.murmur.storage.sstable;

import io.murmur.cluster.Disk;
import io.murmur.storage.file.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.DBMaker;
import org.mapdb.volume.ByteArrayVol;
import org.mapdb.volume.Volume;

/**
 * A MapDB store being filled: a file where the disk has real files, otherwise an image in memory that is written through the {@link Disk}
 * seam, so that the simulator tears and loses tables like any file.
 *
 * <p>The file is written through a channel and mapped only to be read: a full disk then fails a write, which can be handled, where it
 * would be a fault of memory under a mapping ({@link PagedVolume}, docs/decisions/0003).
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

    /** An empty store that will be a file of this name. */
    static SsTableImage begin(Disk disk, String name) throws IOException {
        disk.delete(name);
        Optional<Path> path = disk.path(name);
        if (path.isEmpty()) {
            return new SsTableImage(disk, name, ByteArrayVol.FACTORY.makeVolume(null, false));
        }
        // The disk makes a folder with the first file in it.
        disk.create(name).close();
        disk.delete(name);
        PagedVolume file = new PagedVolume(path.get());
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

    /** So many bytes have been put into the store. Has them written now and then, so that there is little left to {@link #finish}. */
    void filled(int bytes) throws IOException {
        unsyncedBytes += bytes;
        if (unsyncedBytes >= Disk.MAX_UNSYNCED_BYTES && volume instanceof PagedVolume) {
            unsyncedBytes = 0;
            disk.sync(name);
        }
    }

    /** Makes the content durable; the name is not yet. */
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

    /** Lets go of it, whatever state it is in. */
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
     * Opens a finished file to read.
     *
     * @param isOfLongCells whether it has some: to map their pages, each of which is read once or twice, costs three times what reading them does
     */
    static DB open(Disk disk, String name, boolean isOfLongCells) throws IOException {
        Optional<Path> path = disk.path(name);
        if (path.isPresent()) {
            DBMaker.Maker file = DBMaker.fileDB(path.get().toFile());
            return (isOfLongCells ? file.fileChannelEnable() : file.fileMmapEnable())
                    .fileLockDisable()
                    .readOnly()
                    .make();
        }
        byte[] bytes = DiskFiles.readAll(disk, name);
        Volume volume = ByteArrayVol.FACTORY.makeVolume(null, false);
        volume.ensureAvailable(bytes.length);
        for (int at = 0; at < bytes.length; at += 1 << 16) {
            volume.putData(at, bytes, at, Math.min(1 << 16, bytes.length - at));
        }
        return DBMaker.volumeDB(volume, true).readOnly().make();
    }
}
