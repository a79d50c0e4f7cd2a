package io.murmur.datatypes.stream;

import com.google.common.collect.AbstractIterator;
import com.google.common.math.LongMath;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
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

    /**
     * The name of the hidden consumer that owns the {@linkplain #release released} entries. Its
     * {@link GroupConsumer#seenMillis} is not a time, but the number of releases. After a {@code RESTORE}, Redis treats
     * it as an ordinary consumer whose entries have been idle since 1970.
     */
    public static final String RELEASED = "murmur:released";

    private static final byte[] RELEASED_NAME = RELEASED.getBytes(StandardCharsets.US_ASCII);

    /**
     * The name of the consumer that owns the {@linkplain #delay delayed} entries. Their delivery time is the time at
     * which they are due. A dump also has a group of this name, for the stream's {@link DelayedEntries}.
     */
    public static final String DELAYED = "murmur:delayed";

    private static final byte[] DELAYED_NAME = DELAYED.getBytes(StandardCharsets.US_ASCII);

    /**
     * The bit that is set in the time of a delayed entry in {@link #pendingByTime}, so that delayed entries follow all
     * others.
     */
    private static final long DELAYED_FLAG = Long.MIN_VALUE;

    /** Limits the work of one call of {@link #indexByTime}. */
    static final int MAX_INDEXED_AT_ONCE = 10_000;

    private static final byte[] NO_VALUE = {};

    private final EntryStream stream;
    private final byte[] name;
    private final Section consumers;
    private final Section pending;
    private final Section pendingByConsumer;
    private final Section pendingByTime;
    private StreamId lastDelivered;
    private long entriesRead;

    /** The greatest ID that {@link #pendingByTime} covers, or null if the group has no such index. */
    private @Nullable StreamId lastIndexed;

    ConsumerGroup(EntryStream stream, byte[] name, StreamId lastDelivered, long entriesRead) {
        this.stream = stream;
        this.name = name;
        this.consumers = stream.section(EntryStream.CONSUMERS).part(name);
        this.pending = stream.section(EntryStream.PENDING).part(name);
        this.pendingByConsumer = stream.section(EntryStream.PENDING_BY_CONSUMER).part(name);
        this.pendingByTime = pendingByConsumer.unnamedPart(MAX_NAME_BYTES);
        this.lastDelivered = lastDelivered;
        this.entriesRead = entriesRead;
    }

    static ConsumerGroup decode(EntryStream stream, byte[] name, byte[] position) {
        WireReader in = new WireReader(position);
        ConsumerGroup group = new ConsumerGroup(stream, name, StreamId.read(in), in.readVarint());
        group.lastIndexed = in.remaining() > 0 ? StreamId.read(in) : null;
        return group;
    }

    void storePosition() {
        WireWriter out = new WireWriter();
        lastDelivered.write(out);
        out.writeVarint(entriesRead);
        if (lastIndexed != null) {
            lastIndexed.write(out);
        }
        stream.section(EntryStream.GROUPS).put(name, out.toByteArray());
    }

    public byte[] name() {
        return name;
    }

    // ---- delivery

    public StreamId lastDelivered() {
        return lastDelivered;
    }

    /** Returns how many entries were ever added with IDs up to {@link #lastDelivered}, or {@link #UNKNOWN}. */
    public long entriesRead() {
        return entriesRead;
    }

    /** Sets {@link #lastDelivered} and {@link #entriesRead}. Pending entries are not affected. */
    public void setPosition(StreamId id, long read) {
        if (!id.equals(lastDelivered) || read != entriesRead) {
            lastDelivered = id;
            entriesRead = read;
            storePosition();
        }
        stream.addEvent(StreamEvent.GROUP_POSITION_SET);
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
        prefetchTimeIndex(ids);
        stream.prefetch(ids, false);
        for (StreamId id : ids) {
            if (stream.contains(id)) {
                long deliveries = Objects.requireNonNull(pending(id)).nextDeliveryCount();
                assign(new PendingEntry(id, consumer, nowMillis, deliveries));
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
        prefetchTimeIndex(ids);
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
        return pending(pendingByConsumer.part(consumer).range(first, last, limit, (id, none) -> StreamId.of(id)));
    }

    /** Returns several entries, which must all be pending. */
    public List<PendingEntry> pending(List<StreamId> ids) {
        pending.prefetch(ids, true);
        return ids.stream().map(id -> Objects.requireNonNull(pending(id))).toList();
    }

    /** Iterates over a range of pending entries. They are read in batches that double in size. */
    public Iterator<PendingEntry> pending(StreamId first, StreamId last, byte @Nullable [] consumer) {
        return new AbstractIterator<>() {
            private List<PendingEntry> batch = pending(first, last, 4, consumer);
            private int index;

            @Override
            protected @Nullable PendingEntry computeNext() {
                if (index > 0
                        && index == batch.size()
                        && last.isAfter(batch.getLast().id())) {
                    batch = pending(batch.getLast().id().next(), last, 2L * index, consumer);
                    index = 0;
                }
                return index < batch.size() ? batch.get(index++) : endOfData();
            }
        };
    }

    /** Adds or replaces a pending entry. Its consumer is created if necessary. */
    public void assign(PendingEntry entry) {
        byte[] key = entry.id().bytes();
        PendingEntry previous = pending(entry.id());
        pending.put(key, entry.encode());
        if (isIndexed(entry.id())) {
            removeFromTimeIndex(previous);
            pendingByTime.put(timeKey(entry), NO_VALUE);
        }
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
            removeFromTimeIndex(entry);
        }
        return entry != null;
    }

    // ---- released entries

    /** Returns whether a consumer's name is {@link #RELEASED}. */
    public static boolean isReleased(byte[] consumer) {
        return Arrays.equals(consumer, RELEASED_NAME);
    }

    /**
     * Makes an entry pending without a visible consumer, so that any consumer can claim it now. Released entries
     * count as idle for longer than all others, in the order of their release.
     */
    public void release(StreamId id, long deliveryCount) {
        GroupConsumer owner = consumers.get(RELEASED_NAME, GroupConsumer::decode);
        long releases = owner == null ? 0 : owner.seenMillis();
        consumers.put(
                RELEASED_NAME, new GroupConsumer(RELEASED_NAME, releases + 1, GroupConsumer.NEVER_ACTIVE).encode());
        assign(new PendingEntry(id, RELEASED_NAME, releases, deliveryCount));
    }

    /** Requests the pages that are needed to release several entries. Call it before a loop over the IDs. */
    public void prefetchForRelease(List<StreamId> ids) {
        prefetch(ids, RELEASED_NAME);
    }

    public long releasedCount() {
        return pendingCount(RELEASED_NAME);
    }

    // ---- delayed entries

    /** Returns whether a name is {@link #DELAYED}. */
    public static boolean isDelayed(byte[] name) {
        return Arrays.equals(name, DELAYED_NAME);
    }

    /**
     * Delays a pending entry: no consumer can claim it before {@code dueMillis}, and any consumer can from then on,
     * regardless of the consumer's minimum idle time.
     */
    public void delay(PendingEntry entry, long dueMillis) {
        assign(new PendingEntry(entry.id(), DELAYED_NAME, dueMillis, entry.deliveryCount()));
    }

    /** Returns the number of pending entries that were delayed, including those that are due. */
    public long delayedCount() {
        return pendingCount(DELAYED_NAME);
    }

    // ---- the index by delivery time

    /** Returns whether the index by delivery time has all pending entries that exist in the stream. */
    public boolean isIndexedByTime() {
        return StreamId.MAX.equals(lastIndexed) || pendingCount() == 0;
    }

    /**
     * Creates the index of pending entries by delivery time, or extends it by {@link #MAX_INDEXED_AT_ONCE} entries.
     * Later changes keep the index up to date. Only groups that need the index have one, because it slows down each
     * delivery.
     */
    public void indexByTime() {
        if (StreamId.MAX.equals(lastIndexed)) {
            return;
        }
        long from = lastIndexed == null ? 0 : pending.countUpTo(lastIndexed);
        List<PendingEntry> entries = pending.range(from, pending.size(), MAX_INDEXED_AT_ONCE, PendingEntry::decode);
        List<byte[]> keys = entries.stream().map(ConsumerGroup::timeKey).toList();
        pendingByTime.prefetchKeys(keys);
        keys.forEach(key -> pendingByTime.put(key, NO_VALUE));
        lastIndexed = entries.size() < MAX_INDEXED_AT_ONCE
                ? StreamId.MAX
                : entries.getLast().id();
        storePosition();
    }

    /** Returns the number of indexed entries that are {@linkplain PendingEntry#isIdle idle}. */
    public long idleCount(long minIdleMillis, long nowMillis) {
        return endOfTimedOut(minIdleMillis, nowMillis) + dueCount(nowMillis);
    }

    /** Returns the number of indexed entries that were {@linkplain #delay delayed} and are due. */
    public long dueCount(long nowMillis) {
        return endOfDue(nowMillis) - startOfDelayed();
    }

    /** Returns the first {@code limit} indexed IDs: the delayed ones that are due, and then others by delivery time. */
    public List<StreamId> longestIdle(long limit, long nowMillis) {
        long delayed = startOfDelayed();
        List<StreamId> ids = new ArrayList<>(indexedIds(delayed, endOfDue(nowMillis), limit));
        ids.addAll(indexedIds(0, delayed, limit - ids.size()));
        return ids;
    }

    /** Returns the time at which the next indexed entry becomes idle, or {@link Long#MAX_VALUE} if none will. */
    public long nextIdleMillis(long minIdleMillis, long nowMillis) {
        long delivered = indexedMillis(endOfTimedOut(minIdleMillis, nowMillis), startOfDelayed());
        long due = indexedMillis(endOfDue(nowMillis), pendingByTime.size());
        return Math.min(LongMath.saturatedAdd(delivered, minIdleMillis), due);
    }

    private long endOfTimedOut(long minIdleMillis, long nowMillis) {
        // Without a minimum, include deliveries with a future time, which come from a node whose clock is ahead.
        return minIdleMillis == 0 ? startOfDelayed() : indexedBefore(Math.max(0, nowMillis - minIdleMillis + 1));
    }

    private long startOfDelayed() {
        return indexedBefore(DELAYED_FLAG);
    }

    private long endOfDue(long nowMillis) {
        return indexedBefore(DELAYED_FLAG | (nowMillis + 1));
    }

    private long indexedBefore(long time) {
        return pendingByTime.countBefore(timeKey(time, StreamId.MIN));
    }

    private List<StreamId> indexedIds(long from, long to, long limit) {
        return pendingByTime.range(
                from, to, limit, (key, none) -> StreamId.of(Arrays.copyOfRange(key, Long.BYTES, key.length)));
    }

    /** Returns the first time in a range of the index, or {@link Long#MAX_VALUE} if the range is empty. */
    private long indexedMillis(long from, long to) {
        List<Long> times = pendingByTime.range(
                from, to, 1, (key, none) -> ByteBuffer.wrap(key).getLong());
        return times.isEmpty() ? Long.MAX_VALUE : times.getFirst() & ~DELAYED_FLAG;
    }

    /**
     * Delivers some of the {@link #longestIdle} entries to a consumer. Those that were deleted from the stream stay
     * pending, but leave the index, so that no later call examines them again.
     */
    public void claim(byte[] consumer, List<StreamId> ids, long nowMillis) {
        prefetch(ids, consumer);
        for (StreamId id : ids) {
            PendingEntry entry = Objects.requireNonNull(pending(id));
            if (stream.contains(id)) {
                assign(new PendingEntry(id, consumer, nowMillis, entry.nextDeliveryCount()));
            } else {
                removeFromTimeIndex(entry);
            }
        }
        if (ids.stream().anyMatch(stream::contains)) {
            markActive(consumer, nowMillis);
        }
    }

    private boolean isIndexed(StreamId id) {
        return lastIndexed != null && !id.isAfter(lastIndexed);
    }

    private void removeFromTimeIndex(@Nullable PendingEntry entry) {
        if (entry != null && isIndexed(entry.id())) {
            pendingByTime.remove(timeKey(entry));
        }
    }

    private void prefetchTimeIndex(List<StreamId> ids) {
        if (lastIndexed != null) {
            pendingByTime.prefetchKeys(ids.stream()
                    .map(this::pending)
                    .filter(Objects::nonNull)
                    .map(ConsumerGroup::timeKey)
                    .toList());
        }
    }

    private static byte[] timeKey(PendingEntry entry) {
        return timeKey(entry.deliveredMillis() | (entry.isDelayed() ? DELAYED_FLAG : 0), entry.id());
    }

    private static byte[] timeKey(long deliveredMillis, StreamId id) {
        return ByteBuffer.allocate(Long.BYTES + StreamId.BYTES)
                .putLong(deliveredMillis)
                .put(id.bytes())
                .array();
    }

    // ---- consumers

    /** Returns the number of {@link #consumers()}. */
    public long consumerCount() {
        return consumers.size() - (consumers.contains(RELEASED_NAME) ? 1 : 0);
    }

    /** Returns all consumers but {@link #RELEASED}, in name order. Also requests the pages of their pending counts. */
    public List<GroupConsumer> consumers() {
        List<GroupConsumer> all = consumers.all(GroupConsumer::decode).stream()
                .filter(consumer -> !isReleased(consumer.name()))
                .toList();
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

    /** Deletes a consumer and its pending entries, and returns the number of these entries. */
    public long deleteConsumer(byte[] consumer) {
        if (!consumers.remove(consumer)) {
            return 0;
        }
        Section owned = pendingByConsumer.part(consumer);
        List<StreamId> ids = owned.all((id, none) -> StreamId.of(id));
        pending.prefetch(ids, lastIndexed != null);
        prefetchTimeIndex(ids);
        for (StreamId id : ids) {
            if (isIndexed(id)) {
                removeFromTimeIndex(pending(id));
            }
            pending.remove(id.bytes());
        }
        owned.clear();
        stream.record(StreamEvent.CONSUMER_DELETED);
        return ids.size();
    }
}
