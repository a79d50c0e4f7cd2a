package io.murmur.storage.sstable;

import io.murmur.spi.Disk;
import io.murmur.storage.legacy.Format7Source;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.Store;
import org.mapdb.StoreDirect;
import org.mapdb.volume.ByteArrayVol;
import org.mapdb.volume.MappedFileVol;
import org.mapdb.volume.Volume;
import org.mapdb.volume.VolumeFactory;

/**
 * The MapDB store of an SSTable being written. On a real disk it is a file. Otherwise it is an in-memory image written
 * through {@link Disk}, so that the simulator can tear and lose SSTables like any other file.
 *
 * <p>Files are written through a channel, and memory-mapped only for reading. A full disk then causes an I/O error that
 * can be handled, instead of a memory fault ({@link PagedVolume}, docs/design/storage.md#sstables).
 */
final class SsTableImage {

    private static final long NO_FILE_LOCK = -1;

    private final Disk disk;
    private final String name;
    private final Volume volume;
    private final DB db;
    private long unsyncedBytes;

    private SsTableImage(Disk disk, String name, Volume volume, int salt) {
        this.disk = disk;
        this.name = name;
        this.volume = volume;
        this.db = dbOn(new ChecksummedStore(storeOn(volume, false), salt));
    }

    /** Creates an empty {@link ChecksummedStore} for the named file. */
    static SsTableImage create(Disk disk, String name, int salt) throws IOException {
        disk.delete(name);
        Optional<Path> path = disk.path(name);
        if (path.isEmpty()) {
            return new SsTableImage(disk, name, ByteArrayVol.FACTORY.makeVolume(null, false), salt);
        }
        // Creating a file also creates its directory.
        disk.create(name).close();
        disk.delete(name);
        PagedVolume file = new PagedVolume(path.get());
        try {
            return new SsTableImage(disk, name, file, salt);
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

    /** Opens a finished file for reading, which needs no locks. */
    static DB open(Disk disk, String name, SsTable.Stats stats) throws IOException {
        OptionalInt salt = stats.salt();
        Volume volume = new SourceVolume(
                salt.isPresent()
                        ? disk.open(name)
                        : Format7Source.open(disk, name, stats.fileBytes(), stats.fileChecksum()),
                stats.entries());
        return open(volume, salt);
    }

    /** Like {@link #open}, but memory-maps the file. */
    static DB map(Path file, int salt) {
        return open(MappedFileVol.FACTORY.makeVolume(file.toString(), true, NO_FILE_LOCK), OptionalInt.of(salt));
    }

    private static DB open(Volume volume, OptionalInt salt) {
        try {
            Store store = storeOn(volume, true);
            return dbOn(salt.isPresent() ? new ChecksummedStore(store, salt.getAsInt()) : store);
        } catch (RuntimeException e) {
            volume.close();
            throw e;
        }
    }

    /** Uses the defaults of {@code DBMaker}, which cannot wrap a store, but no locks. */
    private static Store storeOn(Volume volume, boolean isFinished) {
        return StoreDirect.Companion.make(
                /* file= */ null,
                VolumeFactory.wrap(volume, isFinished),
                NO_FILE_LOCK,
                /* isReadOnly= */ isFinished,
                /* isThreadSafe= */ false,
                /* concShift= */ 0,
                /* allocateIncrement= */ 0,
                /* allocateStartSize= */ 0,
                /* fileDeleteAfterClose= */ false,
                /* fileDeleteAfterOpen= */ false,
                /* checksum= */ false,
                /* checksumHeader= */ true,
                /* checksumHeaderBypass= */ false);
    }

    private static DB dbOn(Store store) {
        return new DB(
                store,
                /* storeOpened= */ store.isReadOnly(),
                /* isThreadSafe= */ false,
                SsTableImage.class.getClassLoader(),
                /* shutdownHook= */ 0);
    }
}
