package io.murmur.storage.sstable;

import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.storage.file.ChecksummedFile;
import io.murmur.storage.file.DiskFiles;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.legacy.Format7;
import io.murmur.storage.log.CommitLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ChecksummedFile file} that lists the live SSTables: {@code magic 8 | count 4 | table numbers 8 each}.
 * The body repeats the magic, so that a flipped bit in the header is not mistaken for another format.
 *
 * <p>It is written at the first start, so that a lost manifest is not mistaken for an empty store. The last byte of its
 * magic is the format version of all the store's files. A data directory of an unknown version is rejected, because its
 * files would otherwise be treated as damaged.
 */
public final class Manifest {

    private static final String NAME = "manifest/manifest";
    private static final long MAGIC = 0x4D75_726D_4D61_6E36L;
    private static final String REMEDY = ", so the live SSTables are unknown; restore the latest " + NAME
            + ", or start this node with an empty data directory";

    private final Disk disk;
    private final ChecksummedFile file;

    public Manifest(Disk disk, Fatal fatal, ProgressFile progress) {
        this.disk = disk;
        this.file = new ChecksummedFile(
                disk, fatal, NAME, "the manifest", progress.versionOf(ProgressFile.Metadata.MANIFEST));
    }

    /**
     * Checks the format version of the data directory. Must be called before any other file of the store is read.
     *
     * @return whether there is a manifest, which is false before the first start
     * @throws IOException if the manifest has another format version
     */
    public boolean checkVersion() throws IOException {
        if (!file.exists()) {
            return false;
        }
        read();
        return true;
    }

    /** Returns the content from the count on, or null if the manifest is damaged. */
    private ChecksummedFile.@Nullable Content read() throws IOException {
        ChecksummedFile.Content content = file.readIfIntact(REMEDY);
        if (content == null) {
            return null;
        }
        ByteBuffer body = content.body();
        if (body.remaining() >= Long.BYTES && body.getLong(0) == MAGIC) {
            body.position(Long.BYTES);
            return content.magic() == MAGIC ? content : null;
        }
        if (content.magic() == Format7.MANIFEST_MAGIC) {
            return content;
        }
        DiskFiles.checkVersion(NAME, content.magic(), MAGIC);
        return null;
    }

    /**
     * Returns the numbers of the live SSTables, or null if the manifest is damaged. At the first start, writes an empty
     * manifest. Upgrades one of format 7, so that the previous release rejects the SSTables that are written later.
     */
    @Nullable
    List<Long> readOrCreate() throws IOException {
        List<Long> numbers = new ArrayList<>();
        if (file.exists()) {
            ChecksummedFile.Content content = read();
            if (content == null) {
                return null;
            }
            for (int left = content.body().getInt(); left > 0; left--) {
                numbers.add(content.body().getLong());
            }
            if (content.magic() == MAGIC) {
                return numbers;
            }
        } else if (!disk.list(SsTable.FOLDER).isEmpty()
                || !disk.list(CommitLog.FOLDER).isEmpty()) {
            throw new IOException("the manifest is missing" + REMEDY);
        }
        prepare(numbers);
        commit();
        return numbers;
    }

    /** Writes the next manifest to a temporary file. A failure leaves the current one unchanged. */
    void prepare(List<Long> numbers) throws IOException {
        ByteBuffer body =
                ByteBuffer.allocate(12 + 8 * numbers.size()).putLong(MAGIC).putInt(numbers.size());
        numbers.forEach(body::putLong);
        file.prepare(MAGIC, body.array());
    }

    /**
     * Durably replaces the manifest with the prepared one. A failure stops the node, because it is unknown which would
     * survive a crash.
     */
    void commit() throws IOException {
        file.commit();
    }
}
