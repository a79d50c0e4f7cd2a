package io.murmur.handoff;

import io.murmur.model.NodeId;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays a shard's hint files at startup. Bad content never prevents startup: a torn tail is truncated, and for a
 * damaged file the readable hints are kept and the rest is left to anti-entropy (invariants 1 and 8).
 */
final class HintReplay {

    private static final Logger LOG = LoggerFactory.getLogger(HintReplay.class);
    private static final String TEMPORARY = ".tmp";

    private final HintEnvironment environment;
    private final HintSettings settings;
    private final Sink sink;

    HintReplay(HintEnvironment environment, HintSettings settings, Sink sink) {
        this.environment = environment;
        this.settings = settings;
        this.sink = sink;
    }

    /** Receives the results of the replay. */
    interface Sink {
        /** Reports a file number that this shard index has used, even if the file is discarded. */
        void onFileNumber(long number);

        /**
         * Reports a replayed file.
         *
         * @param hints the valid records, with their offsets
         * @param durableBytes the length known to be durable; later bytes could still be lost in a power failure
         */
        void file(HintFormat.Name name, long bytes, List<HintFormat.ParsedRecord> hints, long durableBytes);

        /** Reports that an unknown set of acknowledged hints for {@code target} was lost. */
        void damaged(NodeId target);
    }

    /**
     * Recovers the hints stored on disk.
     *
     * @throws IOException if the directory cannot be listed, or replayed hints cannot be made durable
     */
    void replay() throws IOException {
        List<HintFormat.Name> files = new ArrayList<>();
        for (String text : environment.disk().list(HintFormat.FOLDER)) {
            HintFormat.Name name = HintFormat.Name.parse(text.endsWith(TEMPORARY) ? originalName(text) : text);
            if (name == null || name.shard() % settings.shards() != settings.shard()) {
                continue;
            }
            if (name.shard() == settings.shard()) {
                sink.onFileNumber(name.number());
            }
            if (text.endsWith(TEMPORARY)) {
                environment.disk().delete(text);
            } else {
                files.add(name);
            }
        }
        for (HintFormat.Name name : files) {
            file(name);
        }
    }

    private static String originalName(String temporary) {
        return temporary.substring(0, temporary.length() - TEMPORARY.length());
    }

    private void file(HintFormat.Name name) throws IOException {
        byte[] bytes;
        try {
            bytes = environment.disk().readAll(name.text());
        } catch (IOException e) {
            damaged(name, "cannot be read: " + e.getMessage());
            // A file that only failed to open, as with wrong permissions, may hold the only copy of a write.
            if (!(e instanceof FileSystemException)) {
                // A file without hints is deleted when the shard starts.
                sink.file(name, 0, List.of(), 0);
            }
            return;
        }
        Content content = content(bytes, name);
        long durableBytes = content.syncedLength();
        if (content.isDamaged()) {
            damaged(name, "is damaged at byte " + content.validLength());
            environment.disk().sync(name.text());
            // Without the rewrite, every startup would keep the file for its last, possibly unsynced hints.
            if (!content.isDurable() && rewrite(name, ByteBuffer.wrap(bytes))) {
                durableBytes = bytes.length;
            }
        } else if (content.hints().isEmpty()) {
            environment.disk().delete(name.text());
            return;
        } else if (!content.isDurable() && rewrite(name, ByteBuffer.wrap(bytes, 0, content.validLength()))) {
            durableBytes = content.validLength();
        }
        sink.file(name, bytes.length, content.hints(), durableBytes);
    }

    private void damaged(HintFormat.Name name, String problem) {
        LOG.error("hint file {} {}; anti-entropy will repair the affected partitions", name.text(), problem);
        sink.damaged(name.target());
    }

    /**
     * The valid content of a hint file.
     *
     * @param validLength the length of the intact prefix
     * @param syncedLength the length known to have been fsynced
     */
    record Content(List<HintFormat.ParsedRecord> hints, int validLength, long syncedLength) {

        boolean isDurable() {
            return hints.isEmpty() || hints.get(hints.size() - 1).end() <= syncedLength;
        }

        boolean isDamaged() {
            return validLength < syncedLength;
        }
    }

    static Content content(byte[] bytes, HintFormat.Name name) {
        List<HintFormat.ParsedRecord> hints = new ArrayList<>();
        long synced = 0;
        int offset = 0;
        if (HintFormat.hasHeader(bytes, name)) {
            offset = HintFormat.HEADER_BYTES;
            for (HintFormat.@Nullable ParsedRecord found = HintFormat.recordAt(bytes, offset, name.number());
                    found != null;
                    found = HintFormat.recordAt(bytes, offset, name.number())) {
                offset = found.end();
                synced = Math.max(synced, found.syncedLength());
                add(hints, found);
            }
        }
        List<HintFormat.ParsedRecord> trailingRecords = trailingRecords(bytes, offset, name.number());
        for (HintFormat.ParsedRecord found : trailingRecords) {
            synced = Math.max(synced, found.syncedLength());
        }
        if (offset < synced) {
            // Intact records after the damaged region are still valid.
            trailingRecords.forEach(found -> add(hints, found));
        }
        return new Content(hints, offset, synced);
    }

    private static void add(List<HintFormat.ParsedRecord> hints, HintFormat.ParsedRecord found) {
        if (found.payload() != null) {
            hints.add(found);
        }
    }

    private static List<HintFormat.ParsedRecord> trailingRecords(byte[] bytes, int from, long number) {
        List<HintFormat.ParsedRecord> trailingRecords = new ArrayList<>();
        int offset = from;
        while (offset < bytes.length) {
            HintFormat.ParsedRecord found = HintFormat.recordAt(bytes, offset, number);
            if (found == null) {
                offset++;
            } else {
                trailingRecords.add(found);
                offset = found.end();
            }
        }
        return trailingRecords;
    }

    /**
     * Rewrites a file whose last records may not have been fsynced before a crash. They must be durable, because
     * duplicates of them will be acknowledged without a write, and repeating an fsync may do nothing (see the commit
     * log). Returns false if the disk is full.
     */
    private boolean rewrite(HintFormat.Name name, ByteBuffer valid) throws IOException {
        Disk disk = environment.disk();
        String temporary = name.text() + TEMPORARY;
        try (Disk.Appender copy = disk.create(temporary)) {
            if (!tryCopy(copy, name, valid)) {
                disk.delete(temporary);
                disk.sync(name.text());
                return false;
            }
            copy.sync();
        }
        disk.rename(temporary, name.text());
        disk.syncFolder(HintFormat.FOLDER);
        return true;
    }

    private boolean tryCopy(Disk.Appender copy, HintFormat.Name name, ByteBuffer valid) {
        long length = valid.remaining();
        try {
            copy.append(valid);
            copy.append(HintFormat.seal(name.number(), length));
            return true;
        } catch (IOException e) {
            LOG.warn("could not rewrite hint file {}: {}", name.text(), e.toString());
            return false;
        }
    }

    /**
     * Returns the readable hints of a replayed file, starting at a byte offset. Returns null if the file cannot be
     * opened now, for example for lack of file descriptors. Performs blocking I/O.
     */
    static @Nullable List<HintFormat.ParsedRecord> reread(Disk disk, String name, int from) {
        try {
            return content(disk.readAll(name), Objects.requireNonNull(HintFormat.Name.parse(name))).hints().stream()
                    .filter(hint -> hint.from() >= from)
                    .toList();
        } catch (IOException e) {
            LOG.error("hint file {} cannot be read: {}", name, e.toString());
            return e instanceof FileSystemException && !(e instanceof NoSuchFileException) ? null : List.of();
        }
    }
}
