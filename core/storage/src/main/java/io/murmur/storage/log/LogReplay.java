package io.murmur.storage.log;

import io.murmur.model.Durability;
import io.murmur.peer.LogPosition;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.file.Quarantine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** Replays the commit log at startup, and detects damaged or missing segments. */
public final class LogReplay {

    private static final Pattern NAME = Pattern.compile(CommitLog.FOLDER + "/(\\d{12})\\.log");

    /** Receives each replayed write. */
    @FunctionalInterface
    public interface Sink {
        void replay(long segment, KeyedCell write) throws IOException;

        default void replay(long segment, VoteEntry entry) throws IOException {}
    }

    /**
     * The result of a replay.
     *
     * @param segments existing segments, oldest first
     * @param lastSegment number of the last segment, or 0 if there is none
     * @param validLengthOfLast valid bytes in the last segment, or -1 if there is none
     * @param damage one message for each loss of acknowledged data
     * @param damaged the corrupt segments
     * @param promised highest promised timestamp that could be read
     */
    public record Replayed(
            List<Long> segments,
            long lastSegment,
            long validLengthOfLast,
            List<String> damage,
            Set<Long> damaged,
            long promised) {
        /** Returns the position after the last valid record. */
        public LogPosition end() {
            return new LogPosition(lastSegment, Math.max(0, validLengthOfLast));
        }
    }

    private final Sink sink;
    private final List<String> damage = new ArrayList<>();
    private long promised;

    private LogReplay(Sink sink) {
        this.sink = sink;
    }

    /** Passes every readable write to the sink, and reports any loss of acknowledged data. */
    public static Replayed replay(Disk disk, ProgressFile progress, Sink sink) throws IOException {
        return new LogReplay(sink).replay(disk, progress);
    }

    private Replayed replay(Disk disk, ProgressFile progress) throws IOException {
        Set<Long> damaged = new HashSet<>();
        SpareSegments.deleteLeftovers(disk);
        List<Long> segments = segments(disk);
        LogPosition synced = progress.logEnd();
        // The loop below finds the gaps between these two.
        LongStream.of(progress.firstSegment(), Math.max(progress.firstSegment(), synced.segment()))
                .distinct()
                .filter(needed -> needed > 0 && !segments.contains(needed))
                .forEach(needed -> damage.add("log segment " + needed + " is missing"));
        if (!segments.isEmpty()) {
            // The previous process may have deleted a segment without syncing. It must not reappear after later
            // deletions.
            disk.syncFolder(CommitLog.FOLDER);
        }
        byte[] next = segments.isEmpty() ? new byte[0] : disk.readAll(CommitLog.nameOf(segments.get(0)));
        long validLengthOfLast = -1;
        for (int i = 0; i < segments.size(); i++) {
            long segment = segments.get(i);
            byte[] bytes = next;
            long syncedLength = segment == synced.segment() ? synced.offset() : 0;
            if (i + 1 < segments.size()) {
                long following = segments.get(i + 1);
                next = disk.readAll(CommitLog.nameOf(following));
                if (following == segment + 1) {
                    LogFormat.Header header = LogFormat.headerOf(next, following);
                    syncedLength = header == null ? syncedLength : header.previousSegmentLength();
                } else {
                    // Segments are deleted oldest first, with an fsync after each, so a gap means damage.
                    damage.add("log segments " + (segment + 1) + " to " + (following - 1) + " are missing");
                }
            }
            long previousLength = validLengthOfLast;
            int damagesBefore = damage.size();
            validLengthOfLast = replaySegment(segment, bytes, syncedLength);
            boolean isIntact = damage.size() == damagesBefore;
            if (!isIntact) {
                damaged.add(segment);
            }
            if (i + 1 < segments.size() || !isIntact) {
                disk.sync(CommitLog.nameOf(segment));
            } else {
                // Replace a torn header, which must carry the highest promise once the older segments are deleted.
                ByteBuffer valid = validLengthOfLast == 0
                        ? LogFormat.header(segment, previousLength, promised)
                        : ByteBuffer.wrap(bytes, 0, (int) validLengthOfLast);
                validLengthOfLast = valid.remaining();
                rewriteSegment(disk, segment, valid);
            }
        }
        return new Replayed(
                segments,
                segments.isEmpty() ? 0 : segments.get(segments.size() - 1),
                validLengthOfLast,
                damage,
                damaged,
                promised);
    }

    /**
     * Rewrites the last segment to a new file, because replay makes its unsynced writes visible and they must now be
     * durable. Another fsync is not enough: after a failed fsync, the kernel may have marked unwritten pages as clean
     * (P. Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020).
     */
    private static void rewriteSegment(Disk disk, long segment, ByteBuffer valid) throws IOException {
        String name = CommitLog.nameOf(segment);
        String temporary = name + ".tmp";
        disk.delete(temporary);
        try (Disk.Appender copy = disk.create(temporary)) {
            copy.appendDurably(valid);
        }
        disk.rename(temporary, name);
        disk.syncFolder(CommitLog.FOLDER);
    }

    /**
     * Quarantines the damaged segments and deletes the others. Call it once all readable writes are in SSTables and the
     * loss is durably recorded. Segments are removed oldest first, with an fsync after each, so that a crash leaves no
     * gap. An empty segment is written first, to preserve the highest promise.
     */
    public static Replayed discardSegments(Disk disk, Replayed replayed) throws IOException {
        long next = replayed.lastSegment + 1;
        rewriteSegment(disk, next, LogFormat.header(next, replayed.validLengthOfLast, replayed.promised));
        for (long segment : replayed.segments) {
            if (replayed.damaged.contains(segment)) {
                Quarantine.move(disk, CommitLog.FOLDER, CommitLog.nameOf(segment));
            }
            disk.delete(CommitLog.nameOf(segment));
            disk.syncFolder(CommitLog.FOLDER);
        }
        return new Replayed(
                List.of(next), next, LogFormat.HEADER_BYTES, replayed.damage, replayed.damaged, replayed.promised);
    }

    /** Appends a segment with these entries to a replayed log, and replays them too. */
    public static Replayed append(
            Disk disk, Replayed replayed, List<KeyedCell> writes, List<VoteEntry> votes, Sink sink) throws IOException {
        long next = replayed.lastSegment + 1;
        LogBatch batch = new LogBatch(0);
        writes.forEach(write -> batch.add(write.key(), write.cell(), true, Durability.FSYNC, outcome -> {}));
        votes.forEach(batch::addOutcome);
        batch.seal();
        ByteBuffer bytes = ByteBuffer.allocate(LogFormat.HEADER_BYTES + batch.recordBytes());
        bytes.put(LogFormat.header(next, replayed.validLengthOfLast, replayed.promised));
        batch.writeRecord(bytes, next, LogFormat.HEADER_BYTES);
        rewriteSegment(disk, next, bytes.flip());
        int length = new LogReplay(sink).replaySegment(next, bytes.array(), bytes.capacity());
        List<Long> segments = new ArrayList<>(replayed.segments);
        segments.add(next);
        return new Replayed(segments, next, length, replayed.damage, replayed.damaged, replayed.promised);
    }

    /** Replays a segment, and returns the length of its valid prefix. */
    private int replaySegment(long segment, byte[] bytes, long syncedLength) throws IOException {
        int at = LogFormat.HEADER_BYTES;
        LogFormat.Header header = LogFormat.headerOf(bytes, segment);
        // A reused file gets its name only after its new header is durable. A bad header thus means damage, or a new
        // file without records. Records with any salt distinguish these cases, but could be forged.
        LongPredicate hasNumber = id -> LogFormat.hasNumber(id, segment);
        OptionalLong segmentId =
                header == null ? LogFormat.idOfFirstRecord(bytes, hasNumber) : OptionalLong.of(header.segmentId());
        LongPredicate isSegmentId = id -> segmentId.isPresent() && id == segmentId.getAsLong();
        if (header == null) {
            at = 0;
        } else {
            promised = Timestamps.max(promised, header.promised());
            for (LogFormat.DecodedRecord found = LogFormat.validRecordAt(bytes, at, isSegmentId);
                    found != null;
                    found = LogFormat.validRecordAt(bytes, at, isSegmentId)) {
                replayRecord(segment, found);
                at = found.end();
            }
        }
        long durableLength = Math.max(
                syncedLength,
                LogFormat.maxSyncedLengthAfter(bytes, at, segmentId.isPresent() ? isSegmentId : hasNumber));
        if (at < durableLength) {
            damage.add(
                    "log segment " + segment + " is damaged at byte " + at + " of " + durableLength + " synced bytes");
            replayAfterDamage(segment, isSegmentId, bytes, at);
        }
        return at;
    }

    /** Replays the valid records that follow a damaged region. */
    private void replayAfterDamage(long segment, LongPredicate isSegmentId, byte[] bytes, int from) throws IOException {
        int at = from;
        while (at < bytes.length) {
            LogFormat.DecodedRecord found = LogFormat.validRecordAt(bytes, at, isSegmentId);
            if (found == null) {
                at++;
            } else {
                replayRecord(segment, found);
                at = found.end();
            }
        }
    }

    private void replayRecord(long segment, LogFormat.DecodedRecord record) throws IOException {
        promised = Timestamps.max(promised, record.promised());
        for (KeyedCell write : record.writes()) {
            sink.replay(segment, write);
        }
        for (VoteEntry entry : record.votes()) {
            sink.replay(segment, entry);
        }
    }

    private static List<Long> segments(Disk disk) throws IOException {
        List<Long> segments = new ArrayList<>();
        for (String name : disk.list(CommitLog.FOLDER)) {
            Matcher matcher = NAME.matcher(name);
            if (matcher.matches()) {
                segments.add(Long.parseLong(matcher.group(1)));
            }
        }
        return segments;
    }
}
