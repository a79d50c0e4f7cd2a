package io.murmur.migration.psync;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The received bytes of a replication stream, in files that are named after their first offset. The files are not
 * synced: if a power failure shortens them, the migration makes a new full copy. Thread-safe.
 */
final class StreamLog implements AutoCloseable {
    private static final String SUFFIX = ".log";

    private final Path folder;
    private final long segmentBytes;
    private final NavigableMap<Long, FileChannel> segments = new TreeMap<>();
    private long end;

    /**
     * Opens the log in a folder. If bytes are missing between its files, the log starts after them.
     *
     * @param start the first offset, if the folder has no log yet
     * @param segmentBytes the size at which a new file is started
     */
    StreamLog(Path folder, long start, long segmentBytes) throws IOException {
        this.folder = folder;
        this.segmentBytes = segmentBytes;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*" + SUFFIX)) {
            for (Path file : files) {
                open(Long.parseLong(file.getFileName().toString().replace(SUFFIX, "")));
            }
        }
        if (segments.isEmpty()) {
            open(start);
        }
        deleteBeforeGaps();
        this.end = segments.lastKey() + segments.lastEntry().getValue().size();
    }

    private void deleteBeforeGaps() throws IOException {
        for (long start : List.copyOf(segments.keySet())) {
            Map.Entry<Long, FileChannel> previous = segments.lowerEntry(start);
            if (previous != null && previous.getKey() + previous.getValue().size() < start) {
                deleteBefore(start);
            }
        }
    }

    private void open(long start) throws IOException {
        segments.put(
                start,
                FileChannel.open(
                        file(start), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    private Path file(long start) {
        return folder.resolve(start + SUFFIX);
    }

    synchronized long start() {
        return segments.firstKey();
    }

    /** Returns the offset after the last byte. */
    synchronized long end() {
        return end;
    }

    /** Appends bytes. After a failure, {@link #end} includes those that were written. */
    synchronized void append(ByteBuffer bytes) throws IOException {
        if (end - segments.lastKey() >= segmentBytes) {
            open(end);
        }
        while (bytes.hasRemaining()) {
            end += segments.lastEntry().getValue().write(bytes, end - segments.lastKey());
        }
    }

    /** Reads some of the bytes from an offset on, and returns their number, which is 0 if the log lacks them. */
    synchronized int read(long offset, ByteBuffer into) throws IOException {
        Map.Entry<Long, FileChannel> segment = segments.floorEntry(offset);
        return segment == null ? 0 : Math.max(0, segment.getValue().read(into, offset - segment.getKey()));
    }

    /** Deletes the files that have only bytes before an offset. */
    synchronized void deleteBefore(long offset) throws IOException {
        while (segments.headMap(offset, true).size() > 1) {
            Map.Entry<Long, FileChannel> first = segments.pollFirstEntry();
            first.getValue().close();
            Files.delete(file(first.getKey()));
        }
    }

    @Override
    public synchronized void close() throws IOException {
        for (FileChannel segment : segments.values()) {
            segment.close();
        }
    }
}
