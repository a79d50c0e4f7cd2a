package io.murmur.redis.rdb;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/** Encodes a stream in the format of Redis 7.0 or 7.2, which {@link StreamReader} describes. */
final class StreamWriter {

    /** A node ends when it reaches this number of entries or {@link #NODE_BYTES}, which are Redis' defaults. */
    private static final int NODE_ENTRIES = 100;

    private static final int NODE_BYTES = 4096;

    /** The elements that precede an entry's fields: the flags, the two parts of the ID and the number of fields. */
    private static final int ENTRY_HEADER_ELEMENTS = 4;

    private final RdbWriter out;
    private final boolean hasActiveTimes;

    StreamWriter(RdbWriter out, boolean hasActiveTimes) {
        this.out = out;
        this.hasActiveTimes = hasActiveTimes;
    }

    /** Writes the stream, after its type byte. */
    void write(Collection<StreamEntry> entries, StreamHistory history, List<GroupSource> groups) throws IOException {
        long nodeCount = 0;
        for (Iterator<StreamEntry> rest = entries.iterator(); rest.hasNext(); nodeCount++) {
            nextNode(rest);
        }
        out.writeLength(nodeCount);
        PeekingIterator<StreamEntry> rest = Iterators.peekingIterator(entries.iterator());
        StreamId oldestId = rest.hasNext() ? rest.peek().id() : StreamId.MIN;
        while (rest.hasNext()) {
            writeNode(nextNode(rest));
        }
        out.writeLength(entries.size());
        writeId(history.lastId());
        writeId(oldestId);
        writeId(history.maxDeletedId());
        out.writeLength(history.entriesAdded());
        out.writeLength(groups.size());
        for (GroupSource group : groups) {
            writeGroup(group);
        }
    }

    private static List<StreamEntry> nextNode(Iterator<StreamEntry> entries) {
        List<StreamEntry> node = new ArrayList<>();
        long bytes = 0;
        while (entries.hasNext() && node.size() < NODE_ENTRIES && bytes < NODE_BYTES) {
            node.add(entries.next());
            bytes += StreamEntry.bytesOf(node.getLast().fields());
        }
        return node;
    }

    private void writeNode(List<StreamEntry> entries) throws IOException {
        StreamId base = entries.getFirst().id();
        List<byte[]> firstFields = entries.getFirst().fields();
        ListpackWriter node = new ListpackWriter();
        node.add(entries.size(), 0, firstFields.size() / 2);
        for (int index = 0; index < firstFields.size(); index += 2) {
            node.add(firstFields.get(index));
        }
        node.add(0);
        for (StreamEntry entry : entries) {
            StreamId id = entry.id();
            node.add(
                    0,
                    id.millis() - base.millis(),
                    id.sequence() - base.sequence(),
                    entry.fields().size() / 2);
            entry.fields().forEach(node::add);
            node.add((long) ENTRY_HEADER_ELEMENTS + entry.fields().size());
        }
        out.writeString(base.bytes());
        out.writeString(node.finish());
    }

    private void writeGroup(GroupSource group) throws IOException {
        out.writeString(group.name());
        writeId(group.lastDelivered());
        out.writeLength(group.entriesRead());
        out.writeLength(group.pending().size());
        for (PendingEntry entry : group.pending()) {
            out.writeRaw(entry.id().bytes());
            out.writeNumber(entry.deliveredMillis(), Long.BYTES);
            out.writeLength(entry.deliveryCount());
        }
        out.writeLength(group.consumers().size());
        for (GroupConsumer consumer : group.consumers()) {
            out.writeString(consumer.name());
            out.writeNumber(consumer.seenMillis(), Long.BYTES);
            if (hasActiveTimes) {
                out.writeNumber(consumer.activeMillis(), Long.BYTES);
            }
            Collection<StreamId> ids = group.pendingIds().apply(consumer.name());
            out.writeLength(ids.size());
            for (StreamId id : ids) {
                out.writeRaw(id.bytes());
            }
        }
    }

    private void writeId(StreamId id) throws IOException {
        out.writeLength(id.millis());
        out.writeLength(id.sequence());
    }
}
