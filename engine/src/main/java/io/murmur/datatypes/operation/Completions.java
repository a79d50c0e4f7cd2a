package io.murmur.datatypes.operation;

import io.murmur.model.Cell;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The content of a {@link CompletionRecord}: the last commit of each of its recent sessions. Not thread-safe.
 *
 * <p>Removing an entry is safe at any time, because the latest start time of any removed commit is retained. All
 * attempts of a commit have the same start time, so a retry of a removed commit cannot be mistaken for a new commit.
 */
final class Completions {

    static final int MAX_ENTRIES = 32;

    private static final int ENTRY_BYTES = 4 * Long.BYTES + Integer.BYTES;

    /**
     * A session's last commit.
     *
     * @param startMillis the latest start of any of the session's commits in this record
     */
    record Entry(long sequence, int outcome, long startMillis) {}

    private final SequencedMap<UUID, Entry> entries = new LinkedHashMap<>();
    private long removedStartMillis = Long.MIN_VALUE;

    /** Decodes a record's value or tombstone. */
    Completions(Cell cell) {
        if (cell instanceof Cell.Live live) {
            ByteBuffer in = ByteBuffer.wrap(live.bytes());
            removedStartMillis = in.getLong();
            while (in.hasRemaining()) {
                entries.put(new UUID(in.getLong(), in.getLong()), new Entry(in.getLong(), in.getInt(), in.getLong()));
            }
        }
    }

    @Nullable
    Entry get(UUID session) {
        return entries.get(session);
    }

    /** Returns whether the entry of a commit with this start may have been removed. */
    boolean mayHaveRemoved(long startMillis) {
        return startMillis <= removedStartMillis;
    }

    /** Stores a session's commit. First removes the oldest entry if the record is full. */
    void put(UUID session, Entry entry) {
        Entry previous = Objects.requireNonNullElse(entries.remove(session), entry);
        if (entries.size() >= MAX_ENTRIES) {
            Entry oldest = entries.sequencedValues().removeFirst();
            removedStartMillis = Math.max(removedStartMillis, oldest.startMillis());
        }
        // A client's clock can go back between two commits.
        long startMillis = Math.max(previous.startMillis(), entry.startMillis());
        entries.put(session, new Entry(entry.sequence(), entry.outcome(), startMillis));
    }

    byte[] encode() {
        ByteBuffer out =
                ByteBuffer.allocate(Long.BYTES + entries.size() * ENTRY_BYTES).putLong(removedStartMillis);
        entries.forEach((session, entry) -> out.putLong(session.getMostSignificantBits())
                .putLong(session.getLeastSignificantBits())
                .putLong(entry.sequence())
                .putInt(entry.outcome())
                .putLong(entry.startMillis()));
        return out.array();
    }
}
