package io.murmur.datatypes.stream;

import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.WrongTypeException;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A stream: entries in the order of their IDs, and consumer groups. Unlike other collections, it continues to exist
 * when it is empty. Not thread-safe. Any method may throw {@link io.murmur.datatypes.tree.MissingPages}, after which
 * the object must be discarded.
 */
public final class EntryStream extends StoredCollection {

    /** The index of the tree that maps an ID to the entry's fields. */
    static final int ENTRIES = 0;

    /** Maps a group's name to its position. */
    static final int GROUPS = 1;

    /** Maps (group, consumer) to a {@link GroupConsumer}. */
    static final int CONSUMERS = 2;

    /** Maps (group, ID) to a {@link PendingEntry}. */
    static final int PENDING = 3;

    /** Indexes the pending entries by (group, consumer, ID), and for some groups also by (group, delivery time, ID). */
    static final int PENDING_BY_CONSUMER = 4;

    /** The number of trees in a new stream. The tree of the {@link DelayedEntries} is added when it is needed. */
    private static final int TREE_COUNT = 5;

    /** The size at which {@link #readBatch} ends a batch. */
    private static final int BATCH_BYTES = 1 << 20;

    private final Root root;
    private final Section entries;
    private final boolean isStored;
    private final Set<StreamEvent> events = EnumSet.noneOf(StreamEvent.class);
    private StreamHistory history;

    EntryStream(Root root, boolean isStored) {
        this.root = root;
        this.isStored = isStored;
        this.entries = section(ENTRIES);
        this.history = isStored ? StreamHistory.decode(root.header()) : StreamHistory.EMPTY;
    }

    /** Returns a stream that does not {@linkplain #exists exist} until it is changed. */
    public static EntryStream empty(PageContext pages) {
        return new EntryStream(Root.create(TypedValue.Kind.STREAM, TREE_COUNT, pages), false);
    }

    /**
     * Decodes a cell, or returns an {@link #empty} stream if the cell is null.
     *
     * @throws WrongTypeException if the cell has another type
     */
    public static EntryStream of(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (cell == null) {
            return empty(pages);
        }
        if (!isStream(cell)) {
            throw new WrongTypeException();
        }
        return new EntryStream(Root.decode(cell.value(), pages), true);
    }

    public static boolean isStream(Cell.Live cell) {
        return cell.kind() == TypedValue.Kind.STREAM;
    }

    @Override
    public int size() {
        return (int) Math.min(length(), Integer.MAX_VALUE);
    }

    @Override
    public boolean exists() {
        return isStored || !events.isEmpty();
    }

    @Override
    public TypedValue encode() {
        root.setHeader(history.encode());
        markEncoded();
        return root.encode();
    }

    @Override
    protected Root pagedRoot() {
        return root;
    }

    /** Returns the kinds of change since the stream was decoded. */
    public List<StreamEvent> events() {
        return List.copyOf(events);
    }

    public long length() {
        return entries.size();
    }

    public StreamHistory history() {
        return history;
    }

    /** Replaces the history. Its last ID must not be less than {@link #newestId}. */
    public void setHistory(StreamHistory replacement) {
        if (!isStored || !replacement.equals(history)) {
            history = replacement;
            markChanged();
        }
        addEvent(StreamEvent.HISTORY_SET);
    }

    /** Returns the ID that a new entry must exceed. The entry with this ID may have been deleted. */
    public StreamId lastId() {
        return history.lastId();
    }

    /** Returns whether the last possible ID was used, so that no entry can be added. */
    public boolean isOutOfIds() {
        return lastId().equals(StreamId.MAX);
    }

    /** Returns the entries that are not part of the stream yet. */
    public DelayedEntries delayed() {
        return new DelayedEntries(this, root);
    }

    /** Returns the smallest ID of an existing entry, or {@link StreamId#MIN} if the stream is empty. */
    public StreamId oldestId() {
        return length() == 0 ? StreamId.MIN : entries.idAt(0);
    }

    /** Returns the greatest ID of an existing entry, or {@link StreamId#MIN} if the stream is empty. */
    public StreamId newestId() {
        return length() == 0 ? StreamId.MIN : entries.idAt(length() - 1);
    }

    /**
     * Generates the ID for a new entry. IDs increase even if the clock goes back, until {@link StreamId#MAX} is used.
     */
    public StreamId nextId(long nowMillis) {
        StreamId current = new StreamId(nowMillis, 0);
        return current.isAfter(lastId()) ? current : lastId().next();
    }

    /**
     * Appends an entry.
     *
     * @param fields alternating names and values
     * @throws IllegalArgumentException if the ID does not exceed {@link #lastId}
     */
    public void add(StreamId id, List<byte[]> fields) {
        if (!id.isAfter(lastId())) {
            throw new IllegalArgumentException("ID " + id + " must exceed the stream's last ID " + lastId());
        }
        entries.append(id.bytes(), StreamEntry.encode(fields));
        history = new StreamHistory(id, history.maxDeletedId(), history.entriesAdded() + 1);
        record(StreamEvent.ADDED);
    }

    /** Requests the pages of several entries together. Call it before a loop over the IDs. */
    public void prefetch(List<StreamId> ids, boolean withFields) {
        entries.prefetch(ids, withFields);
    }

    public @Nullable StreamEntry get(StreamId id) {
        return entries.get(id.bytes(), StreamEntry::decode);
    }

    public boolean contains(StreamId id) {
        return entries.contains(id.bytes());
    }

    /** Returns the number of entries with smaller IDs. */
    public long countBefore(StreamId id) {
        return entries.countBefore(id);
    }

    /** Returns the number of entries with smaller or equal IDs. Reads no page for the last ID or a greater one. */
    public long countUpTo(StreamId id) {
        return lastId().isAfter(id) ? entries.countUpTo(id) : length();
    }

    /** Returns the entries from index {@code from}, inclusive, to {@code to}, exclusive. The oldest has index 0. */
    public List<StreamEntry> range(long from, long to) {
        return entries.range(from, to, Long.MAX_VALUE, StreamEntry::decode);
    }

    /**
     * Reads up to {@code count} entries, but ends the batch once it has 1 MiB. Fetches at most about twice that many
     * bytes of pages, unless a single entry is larger.
     *
     * @param readFirst reads the given number of entries from the start of the batch
     */
    public List<StreamEntry> readBatch(long count, LongFunction<List<StreamEntry>> readFirst) {
        if (count <= 1) {
            return readFirst.apply(count);
        }
        List<StreamEntry> batch = tryRead(2L * BATCH_BYTES, () -> readFirst.apply(count));
        if (batch == null) {
            return readBatch(count / 2, readFirst);
        }
        int length = 0;
        for (long bytes = 0; length < batch.size() && bytes < BATCH_BYTES; length++) {
            bytes += StreamEntry.bytesOf(batch.get(length).fields());
        }
        return batch.subList(0, length);
    }

    /** Returns the IDs of a {@link #range}, without reading large entries. */
    public List<StreamId> ids(long from, long to) {
        return entries.ids(from, to);
    }

    /** Returns the oldest {@code limit} entries with greater IDs. */
    public List<StreamEntry> after(StreamId id, long limit) {
        return entries.range(countUpTo(id), length(), limit, StreamEntry::decode);
    }

    /** Deletes an entry, and returns whether it existed. It remains pending in groups that have not acknowledged it. */
    public boolean delete(StreamId id) {
        if (!entries.remove(id.bytes())) {
            return false;
        }
        if (id.isAfter(history.maxDeletedId())) {
            history = new StreamHistory(lastId(), id, history.entriesAdded());
        }
        record(StreamEvent.DELETED);
        return true;
    }

    /** Removes the oldest entries without reading them. The count must not exceed the length. */
    public void removeOldest(long count) {
        trim(0, count);
    }

    /** Like {@link #removeOldest}, but also removes these entries from the pending entries of all groups. */
    public void removeOldestWithReferences(long count) {
        if (count > 0) {
            removeReferences(pendingIds(groups(), 0, count));
            removeOldest(count);
        }
    }

    /**
     * Removes the oldest entries that are not {@linkplain #referenced referenced}, and returns their number. Does not
     * read the removed entries.
     *
     * @param end the index from which all entries are kept
     */
    public long removeOldestUnreferenced(long maxCount, long end) {
        if (maxCount == 0) {
            return 0;
        }
        List<ConsumerGroup> groups = groups();
        long candidates = Math.min(end, countUpTo(lastDeliveredToAll(groups)));
        long removed = 0;
        long kept = 0;
        for (long window = maxCount; removed < maxCount && removed + kept < candidates; window *= 2) {
            long examined = Math.min(candidates, removed + kept + window);
            for (StreamId pending : pendingIds(groups, kept, examined - removed)) {
                removed += trim(kept, Math.min(countBefore(pending) - kept, maxCount - removed));
                kept++;
            }
            removed += trim(kept, Math.min(examined - removed - kept, maxCount - removed));
        }
        return removed;
    }

    private long trim(long from, long count) {
        if (count > 0) {
            entries.removeRange(from, count);
            record(StreamEvent.TRIMMED);
        }
        return count;
    }

    /** Returns the IDs of the entries in a non-empty range of indexes that are pending in some group, in order. */
    private List<StreamId> pendingIds(List<ConsumerGroup> groups, long from, long to) {
        StreamId first = entries.idAt(from);
        StreamId last = entries.idAt(to - 1);
        List<StreamId> ids = groups.stream()
                .flatMap(group -> group.pending(first, last, Long.MAX_VALUE, null).stream())
                .map(PendingEntry::id)
                .sorted()
                .distinct()
                .toList();
        prefetch(ids, false);
        return ids.stream().filter(this::contains).toList();
    }

    /**
     * Returns the subset of the IDs that some group has not received yet, or has not acknowledged. Their entries need
     * not exist.
     */
    public Set<StreamId> referenced(List<StreamId> ids) {
        List<ConsumerGroup> groups = groups();
        StreamId lastDelivered = lastDeliveredToAll(groups);
        prefetchPending(groups, ids);
        return ids.stream()
                .filter(id -> id.isAfter(lastDelivered) || groups.stream().anyMatch(group -> group.pending(id) != null))
                .collect(Collectors.toSet());
    }

    /** Removes IDs from the pending entries of all groups. */
    public void removeReferences(List<StreamId> ids) {
        List<ConsumerGroup> groups = groups();
        prefetchPending(groups, ids);
        for (ConsumerGroup group : groups) {
            group.prefetch(ids, null);
            ids.forEach(group::acknowledge);
        }
    }

    /**
     * Requests the pages for looking up IDs among the pending entries of several groups: first for one ID in all groups
     * together, and then for all IDs in one group after another.
     */
    private void prefetchPending(List<ConsumerGroup> groups, List<StreamId> ids) {
        Section pending = section(PENDING);
        if (!ids.isEmpty()) {
            pending.prefetchInParts(groups, ConsumerGroup::name, group -> ids.getFirst());
            groups.forEach(group -> pending.part(group.name()).prefetch(ids, true));
        }
    }

    private static StreamId lastDeliveredToAll(List<ConsumerGroup> groups) {
        return groups.stream()
                .map(ConsumerGroup::lastDelivered)
                .min(Comparator.naturalOrder())
                .orElse(StreamId.MAX);
    }

    /** Returns a group, or null if it does not exist. Use only one object for a group at a time. */
    public @Nullable ConsumerGroup group(byte[] name) {
        return section(GROUPS).get(name, (key, position) -> ConsumerGroup.decode(this, key, position));
    }

    /** Returns all groups, ordered by name. */
    public List<ConsumerGroup> groups() {
        return groups(0, Long.MAX_VALUE);
    }

    /** Returns at most {@code limit} of the {@link #groups()}, from an index. */
    public List<ConsumerGroup> groups(long from, long limit) {
        return section(GROUPS)
                .range(from, groupCount(), limit, (name, position) -> ConsumerGroup.decode(this, name, position));
    }

    public long groupCount() {
        return section(GROUPS).size();
    }

    /**
     * Creates a group that does not exist yet.
     *
     * @param name at most {@link ConsumerGroup#MAX_NAME_BYTES} long
     * @param lastDelivered the group receives the entries after this ID
     * @param entriesRead see {@link ConsumerGroup#entriesRead}
     */
    public ConsumerGroup createGroup(byte[] name, StreamId lastDelivered, long entriesRead) {
        ConsumerGroup group = new ConsumerGroup(this, name, lastDelivered, entriesRead);
        group.storePosition();
        record(StreamEvent.GROUP_CREATED);
        return group;
    }

    /** Deletes a group with its consumers and pending entries, and returns whether it existed. */
    public boolean destroyGroup(byte[] name) {
        if (!section(GROUPS).remove(name)) {
            return false;
        }
        for (int tree : List.of(CONSUMERS, PENDING, PENDING_BY_CONSUMER)) {
            section(tree).part(name).clear();
        }
        record(StreamEvent.GROUP_DESTROYED);
        return true;
    }

    Section section(int tree) {
        return new Section(root.tree(tree), this::markChanged);
    }

    void record(StreamEvent event) {
        events.add(event);
        markChanged();
    }

    /** Records an event that is published even if the stream stays unchanged. */
    void addEvent(StreamEvent event) {
        events.add(event);
    }
}
