package io.murmur.datatypes.stream;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Delivers each entry of a stream to one consumer, and keeps it pending until it is acknowledged. Changes are applied
 * to the {@link EntryStream} that returned this object. Not thread-safe.
 */
public final class ConsumerGroup {

    /** The maximum length of the name of a group or consumer. Both names are stored with each pending entry. */
    public static final int MAX_NAME_BYTES = 1024;

    /** The value of a count that cannot be determined. */
    public static final long UNKNOWN = -1;

    /** The minimum interval at which {@link #markSeen} changes the stream for one consumer. */
    public static final long SEEN_INTERVAL_MILLIS = 10_000;

    private static final byte[] NO_VALUE = {};

    private final EntryStream stream;
    private final byte[] name;
    private final Section consumers;
    private final Section pending;
    private final Section pendingByConsumer;
    private StreamId lastDelivered;
    private long entriesRead;

    ConsumerGroup(EntryStream stream, byte[] name, StreamId lastDelivered, long entriesRead) {
        this.stream = stream;
        this.name = name;
        this.consumers = stream.section(EntryStream.CONSUMERS).part(name);
        this.pending = stream.section(EntryStream.PENDING).part(name);
        this.pendingByConsumer = stream.section(EntryStream.PENDING_BY_CONSUMER).part(name);
        this.lastDelivered = lastDelivered;
        this.entriesRead = entriesRead;
    }

    static ConsumerGroup decode(EntryStream stream, byte[] name, byte[] position) {
        WireReader in = new WireReader(position);
        return new ConsumerGroup(stream, name, StreamId.read(in), in.readVarint());
    }

    void storePosition() {
        WireWriter out = new WireWriter();
        lastDelivered.write(out);
        out.writeVarint(entriesRead);
        stream.section(EntryStream.GROUPS).put(name, out.toByteArray());
    }

    public byte[] name() {
        return name;
    }

    // ---- delivery

    public StreamId lastDelivered() {
        return lastDelivered;
    }

    /** Returns how many entries were ever added up to {@link #lastDelivered}, or {@link #UNKNOWN}. */
    public long entriesRead() {
        return entriesRead;
    }

    /** Sets {@link #lastDelivered} and {@link #entriesRead}. Pending entries are not affected. */
    public void setPosition(StreamId id, long read) {
        lastDelivered = id;
        entriesRead = read;
        storePosition();
        stream.record(StreamEvent.GROUP_POSITION_SET);
    }

    /** Sets {@link #lastDelivered} if the ID is greater. */
    public void advanceTo(StreamId id) {
        if (id.isAfter(lastDelivered)) {
            lastDelivered = id;
            storePosition();
        }
    }

    /**
     * Returns the number of undelivered entries as Redis reports it, which is {@link #UNKNOWN} after some deletions.
     */
    public long lag() {
        StreamHistory history = stream.history();
        StreamId oldest = stream.oldestId();
        if (stream.length() == 0 || (oldest.isAfter(lastDelivered) && !history.hasDeletionFrom(oldest))) {
            return stream.length();
        }
        long read = isCountValid() ? entriesRead : history.entriesAddedUpTo(lastDelivered, oldest, stream.length());
        return read == UNKNOWN ? UNKNOWN : history.entriesAdded() - read;
    }

    private boolean isCountValid() {
        return entriesRead != UNKNOWN && !stream.history().hasDeletionFrom(lastDelivered);
    }

    public boolean hasUndelivered() {
        return stream.lastId().isAfter(lastDelivered) && stream.newestId().isAfter(lastDelivered);
    }

    /** Returns the exact number of entries after {@link #lastDelivered}. */
    public long undeliveredCount() {
        return stream.length() - stream.countUpTo(lastDelivered);
    }

    /**
     * Delivers the next entries to a consumer, which is created if necessary, and returns their IDs.
     *
     * @param needsAck whether the entries become pending
     */
    public List<StreamId> deliver(byte[] consumer, long limit, boolean needsAck, long nowMillis) {
        long first = stream.countUpTo(lastDelivered);
        List<StreamId> ids = stream.ids(first, first + Math.min(limit, stream.length() - first));
        if (!ids.isEmpty()) {
            advanceOver(ids);
        }
        if (needsAck && !ids.isEmpty()) {
            prefetch(ids, consumer);
            markActive(consumer, nowMillis);
            ids.forEach(id -> assign(new PendingEntry(id, consumer, nowMillis, 1)));
        } else {
            markSeen(consumer, nowMillis);
        }
        return ids;
    }

    private void advanceOver(List<StreamId> ids) {
        StreamId oldest = stream.oldestId();
        for (StreamId id : ids) {
            entriesRead = isCountValid() && !oldest.isAfter(lastDelivered)
                    ? entriesRead + 1
                    : stream.history().entriesAddedUpTo(id, oldest, stream.length());
            lastDelivered = id;
        }
        storePosition();
    }

    /** Records that some of a consumer's pending entries are delivered again. Deleted entries do not count. */
    public void redeliver(byte[] consumer, List<StreamId> ids, long nowMillis) {
        pending.prefetch(ids, true);
        stream.prefetch(ids, false);
        for (StreamId id : ids) {
            if (stream.contains(id)) {
                long deliveries = Objects.requireNonNull(pending(id)).deliveryCount();
                assign(new PendingEntry(id, consumer, nowMillis, deliveries + 1));
            }
        }
        markSeen(consumer, nowMillis);
    }

    // ---- pending entries

    /**
     * Requests the pages that are needed to acknowledge or assign several entries. Call it before a loop over the IDs.
     *
     * @param newOwner the consumer that the entries will be assigned to, or null
     */
    public void prefetch(List<StreamId> ids, byte @Nullable [] newOwner) {
        pending.prefetch(ids, true);
        pendingByConsumer.prefetchInParts(
                ids.stream().map(this::pending).filter(Objects::nonNull).toList(),
                PendingEntry::consumer,
                PendingEntry::id);
        if (newOwner != null) {
            pendingByConsumer.part(newOwner).prefetch(ids, false);
        }
    }

    public long pendingCount() {
        return pending.size();
    }

    public long pendingCount(byte[] consumer) {
        return pendingByConsumer.part(consumer).size();
    }

    /** Returns the number of a consumer's pending entries with smaller or equal IDs. */
    public long pendingCountUpTo(byte[] consumer, StreamId id) {
        return pendingByConsumer.part(consumer).countUpTo(id);
    }

    /** Returns a consumer's pending IDs from index {@code from}, inclusive, to {@code to}, exclusive. */
    public List<StreamId> pendingIds(byte[] consumer, long from, long to) {
        return pendingByConsumer.part(consumer).ids(from, to);
    }

    /** Returns the pending ID at an index, which must be less than {@link #pendingCount()}. */
    public StreamId pendingIdAt(long index) {
        return pending.idAt(index);
    }

    public @Nullable PendingEntry pending(StreamId id) {
        return pending.get(id.bytes(), PendingEntry::decode);
    }

    /**
     * Returns the first {@code limit} pending entries between two IDs, both inclusive.
     *
     * @param consumer their owner, or null for any consumer
     */
    public List<PendingEntry> pending(StreamId first, StreamId last, long limit, byte @Nullable [] consumer) {
        if (consumer == null) {
            return pending.range(first, last, limit, PendingEntry::decode);
        }
        List<StreamId> ids = pendingByConsumer.part(consumer).range(first, last, limit, (id, none) -> StreamId.of(id));
        pending.prefetch(ids, true);
        return ids.stream().map(id -> Objects.requireNonNull(pending(id))).toList();
    }

    /** Iterates over a range of pending entries. They are read in batches that double in size. */
    public Iterator<PendingEntry> pending(StreamId first, StreamId last, byte @Nullable [] consumer) {
        return new Iterator<>() {
            private List<PendingEntry> batch = pending(first, last, 4, consumer);
            private int index;

            @Override
            public boolean hasNext() {
                if (index > 0
                        && index == batch.size()
                        && last.isAfter(batch.getLast().id())) {
                    batch = pending(batch.getLast().id().next(), last, 2L * index, consumer);
                    index = 0;
                }
                return index < batch.size();
            }

            @Override
            public PendingEntry next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return batch.get(index++);
            }
        };
    }

    /** Adds or replaces a pending entry. Its consumer is created if necessary. */
    public void assign(PendingEntry entry) {
        byte[] key = entry.id().bytes();
        PendingEntry previous = pending(entry.id());
        pending.put(key, entry.encode());
        if (previous != null) {
            if (Arrays.equals(previous.consumer(), entry.consumer())) {
                return;
            }
            pendingByConsumer.part(previous.consumer()).remove(key);
        }
        createConsumer(entry.consumer(), entry.deliveredMillis());
        pendingByConsumer.part(entry.consumer()).put(key, NO_VALUE);
    }

    /** Removes a pending entry, and returns whether it existed. */
    public boolean acknowledge(StreamId id) {
        PendingEntry entry = pending(id);
        if (entry != null) {
            pending.remove(id.bytes());
            pendingByConsumer.part(entry.consumer()).remove(id.bytes());
        }
        return entry != null;
    }

    // ---- consumers

    public long consumerCount() {
        return consumers.size();
    }

    /** Returns all consumers, ordered by name. Also requests the pages that have their pending counts. */
    public List<GroupConsumer> consumers() {
        List<GroupConsumer> all = consumers.all(GroupConsumer::decode);
        pendingByConsumer.prefetchInParts(all, GroupConsumer::name, consumer -> StreamId.MIN);
        pendingByConsumer.prefetchInParts(all, GroupConsumer::name, consumer -> StreamId.MAX);
        return all;
    }

    /** Adds or replaces a consumer, whose name must not exceed {@link #MAX_NAME_BYTES}. */
    public void putConsumer(GroupConsumer consumer) {
        if (!consumers.contains(consumer.name())) {
            stream.record(StreamEvent.CONSUMER_CREATED);
        }
        consumers.put(consumer.name(), consumer.encode());
    }

    /** Creates a consumer unless it exists, and returns whether it is new. */
    public boolean createConsumer(byte[] consumer, long nowMillis) {
        boolean isNew = !consumers.contains(consumer);
        if (isNew) {
            putConsumer(new GroupConsumer(consumer, nowMillis, GroupConsumer.NEVER_ACTIVE));
        }
        return isNew;
    }

    /**
     * Records that a consumer has asked for entries, and creates it if necessary. To keep polling cheap, an otherwise
     * unchanged stream is only changed once per {@link #SEEN_INTERVAL_MILLIS}.
     */
    public void markSeen(byte[] consumer, long nowMillis) {
        GroupConsumer known = consumers.get(consumer, GroupConsumer::decode);
        if (known == null) {
            createConsumer(consumer, nowMillis);
        } else if (stream.isChanged() || nowMillis - known.seenMillis() >= SEEN_INTERVAL_MILLIS) {
            putConsumer(new GroupConsumer(consumer, nowMillis, known.activeMillis()));
        }
    }

    /** Records that a consumer has obtained entries, and creates it if necessary. */
    public void markActive(byte[] consumer, long nowMillis) {
        putConsumer(new GroupConsumer(consumer, nowMillis, nowMillis));
    }

    /** Deletes a consumer and its pending entries, and returns their number. */
    public long deleteConsumer(byte[] consumer) {
        if (!consumers.remove(consumer)) {
            return 0;
        }
        Section owned = pendingByConsumer.part(consumer);
        List<StreamId> ids = owned.all((id, none) -> StreamId.of(id));
        pending.prefetch(ids, false);
        ids.forEach(id -> pending.remove(id.bytes()));
        owned.clear();
        stream.record(StreamEvent.CONSUMER_DELETED);
        return ids.size();
    }
}
