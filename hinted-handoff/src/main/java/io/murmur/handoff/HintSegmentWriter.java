package io.murmur.handoff;

import io.murmur.model.NodeId;
import io.murmur.model.Units;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes the hint files for one target, with one append and one fsync per batch. All methods block and must not be
 * called concurrently.
 *
 * <p>A failed fsync stops the node, because the disk state is then unknown and a retry proves nothing ("Can
 * applications recover from fsync failures?", USENIX ATC 2020; invariant 8).
 */
final class HintSegmentWriter {

    private final HintEnvironment environment;
    private final HintSettings settings;
    private final NodeId target;
    private final AtomicLong lastFileNumber;
    private HintFormat.@Nullable Name name;
    private Disk.@Nullable Appender appender;
    private long syncedLength;
    private boolean hasStopped;

    /** The result of writing a batch. */
    sealed interface SegmentWriteResult {
        /**
         * The hints are durable.
         *
         * @param positions the record offsets, in the order of the hints
         * @param isOpen whether the file accepts more hints
         */
        record Written(String name, long[] positions, boolean isOpen) implements SegmentWriteResult {}

        /**
         * None of the hints was stored.
         *
         * @param abandoned the file that was closed because of the failure, or null
         */
        record NotWritten(@Nullable String abandoned, String reason) implements SegmentWriteResult {}

        /** An fsync failed and the node is stopping. It is unknown whether the hints were stored. */
        record Stopped() implements SegmentWriteResult {}
    }

    /**
     * Creates a writer. The first write creates its file.
     *
     * @param lastFileNumber the last file number used by this shard
     */
    HintSegmentWriter(HintEnvironment environment, HintSettings settings, NodeId target, AtomicLong lastFileNumber) {
        this.environment = environment;
        this.settings = settings;
        this.target = target;
        this.lastFileNumber = lastFileNumber;
    }

    SegmentWriteResult write(List<byte[]> hints) {
        if (hasStopped) {
            return new SegmentWriteResult.Stopped();
        }
        Disk disk = environment.disk();
        long[] positions = new long[hints.size()];
        HintFormat.Name file = name;
        Disk.Appender current = appender;
        try {
            long floor = (long) (disk.totalBytes() * settings.bounds().freeDiskFloor());
            long free = disk.freeBytes();
            if (free <= floor) {
                return new SegmentWriteResult.NotWritten(
                        null,
                        "only " + Units.bytes(free) + " of disk space is free; hints require more than "
                                + Units.bytes(floor));
            }
            if (file == null || current == null) {
                file = new HintFormat.Name(target, settings.shard(), lastFileNumber.incrementAndGet());
                current = createSegment(file);
            }
            append(hints, file, current, positions);
        } catch (IOException e) {
            if (hasStopped) {
                return new SegmentWriteResult.Stopped();
            }
            return new SegmentWriteResult.NotWritten(abandon(), String.valueOf(e.getMessage()));
        }
        if (!sync(current)) {
            return new SegmentWriteResult.Stopped();
        }
        if (syncedLength >= settings.segmentBytes()) {
            close();
        }
        return new SegmentWriteResult.Written(file.text(), positions, appender != null);
    }

    private Disk.Appender createSegment(HintFormat.Name fresh) throws IOException {
        Disk disk = environment.disk();
        Disk.Appender created = disk.create(fresh.text());
        try {
            created.append(HintFormat.header(fresh));
        } catch (IOException e) {
            close(created);
            delete(fresh.text());
            throw e;
        }
        try {
            created.sync();
            disk.syncFolder(HintFormat.FOLDER);
        } catch (IOException e) {
            stop(e);
            throw e;
        }
        name = fresh;
        appender = created;
        syncedLength = created.size();
        return created;
    }

    private void append(List<byte[]> hints, HintFormat.Name file, Disk.Appender current, long[] positions)
            throws IOException {
        int length = hints.stream()
                .mapToInt(hint -> HintFormat.recordBytes(hint.length))
                .sum();
        ByteBuffer buffer = ByteBuffer.allocate(length);
        long from = current.size();
        for (int i = 0; i < positions.length; i++) {
            positions[i] = from + buffer.position();
            HintFormat.putRecord(buffer, hints.get(i), file.number(), syncedLength);
        }
        current.append(buffer.flip());
    }

    private boolean sync(Disk.Appender current) {
        try {
            current.sync();
        } catch (IOException e) {
            stop(e);
            return false;
        }
        syncedLength = current.size();
        return true;
    }

    private void stop(IOException e) {
        hasStopped = true;
        environment
                .fatal()
                .stop(
                        "fsync of a hint file failed; unacknowledged hints may be lost. Check the disk,"
                                + " then restart the node to recover all acknowledged hints",
                        e);
    }

    /**
     * Closes the current file after a failed append, and returns its name, or null if none was open. Earlier records
     * remain valid.
     */
    private @Nullable String abandon() {
        String abandoned = name == null ? null : name.text();
        if (appender != null) {
            close(appender);
        }
        appender = null;
        name = null;
        return abandoned;
    }

    /**
     * Seals and closes the current file. The seal is not fsynced, because the next startup recovers an unsealed file.
     */
    void close() {
        HintFormat.Name sealed = name;
        Disk.Appender current = appender;
        if (sealed != null && current != null && !hasStopped) {
            try {
                current.append(HintFormat.seal(sealed.number(), syncedLength));
            } catch (IOException ignored) {
                // The disk is full, but all hints are already durable.
            }
            close(current);
        }
        appender = null;
        name = null;
    }

    /** Deletes an unneeded file. If it reappears after a crash, its hints are delivered again, which is harmless. */
    void delete(String unneeded) {
        if (name != null && name.text().equals(unneeded) && appender != null) {
            close(appender);
            appender = null;
            name = null;
        }
        try {
            environment.disk().delete(unneeded);
        } catch (IOException ignored) {
            // The next startup finds the file again.
        }
    }

    private static void close(Disk.Appender appender) {
        try {
            appender.close();
        } catch (IOException ignored) {
            // All acknowledged hints are already fsynced.
        }
    }
}
