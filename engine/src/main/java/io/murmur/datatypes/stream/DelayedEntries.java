package io.murmur.datatypes.stream;

import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.StoredRoot;
import java.util.Comparator;
import java.util.List;

/**
 * The entries that wait to be appended to a stream. They have a tree of their own in the stream's root, so no command
 * sees them, and they are copied, deleted and backed up with the stream. Not thread-safe.
 *
 * <p>The ID of a delayed entry is its due time and a number that orders the entries with that time. The entry gets a new
 * ID when it is appended.
 */
public final class DelayedEntries {

    private static final int TREE = StoredRoot.DELAYED_ENTRIES_TREE;

    /** Limits the work of one call of {@link #appendDue}. */
    private static final int MAX_APPENDED_AT_ONCE = 10_000;

    private final EntryStream stream;
    private final Root root;

    public DelayedEntries(EntryStream stream, Root root) {
        this.stream = stream;
        this.root = root;
    }

    /** Returns the number of entries, including those that are due. */
    public long size() {
        return root.treeCount() > TREE ? root.tree(TREE).size() : 0;
    }

    /** Creates the tree if necessary. */
    private Section section() {
        root.ensureTreeCount(TREE + 1);
        return stream.section(TREE);
    }

    /** Returns a sequence number above those of the existing entries, unless the stream's history was replaced. */
    public long nextSequence() {
        return stream.history().entriesAdded() + size();
    }

    /** Adds entries. One whose ID is in use gets the next free ID. */
    public void addAll(List<StreamEntry> entries) {
        Section delayed = section();
        delayed.prefetch(entries.stream().map(StreamEntry::id).toList(), false);
        StreamId previous = null;
        for (StreamEntry entry :
                entries.stream().sorted(Comparator.comparing(StreamEntry::id)).toList()) {
            // Search for a free ID from the previous entry on, so that a dump that repeats one ID takes linear time.
            StreamId id = previous == null || entry.id().isAfter(previous) ? entry.id() : previous.next();
            while (delayed.contains(id.bytes())) {
                id = id.next();
            }
            delayed.put(id.bytes(), StreamEntry.encode(entry.fields()));
            previous = id;
        }
    }

    /** Returns the entries from index {@code from}, inclusive, to {@code to}, exclusive, in the order of their IDs. */
    public List<StreamEntry> range(long from, long to) {
        return from < to ? section().range(from, to, Long.MAX_VALUE, StreamEntry::decode) : List.of();
    }

    /** Returns the number of entries that are due, or 0 if the stream has used its last possible ID. */
    public long dueCount(long nowMillis) {
        return size() == 0 || stream.isOutOfIds() ? 0 : section().countBefore(new StreamId(nowMillis + 1, 0));
    }

    /** Returns the earliest due time. At least one delayed entry must exist. */
    public long firstDueMillis() {
        return section().idAt(0).millis();
    }

    /** Returns the first due time after {@code nowMillis}, or {@link Long#MAX_VALUE} if there is none. */
    public long nextDueMillis(long nowMillis) {
        long due = dueCount(nowMillis);
        return due == size() || stream.isOutOfIds()
                ? Long.MAX_VALUE
                : section().idAt(due).millis();
    }

    /** Moves one {@linkplain EntryStream#readBatch batch} of due entries to the stream, and returns their number. */
    public long appendDue(long limit, long nowMillis) {
        long due = Math.min(dueCount(nowMillis), Math.min(limit, MAX_APPENDED_AT_ONCE));
        long appended = 0;
        for (StreamEntry entry : stream.readBatch(due, count -> range(0, count))) {
            if (!stream.isOutOfIds()) {
                stream.add(stream.nextId(entry.id().millis()), entry.fields());
                appended++;
            }
        }
        if (appended > 0) {
            section().removeRange(0, appended);
        }
        return appended;
    }
}
