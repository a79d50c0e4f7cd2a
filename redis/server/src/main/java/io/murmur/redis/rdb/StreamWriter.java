package io.murmur.redis.rdb;

import com.google.common.collect.Lists;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Encodes a stream in the format of Redis 7.0 or 7.2, which {@link StreamReader} describes. */
final class StreamWriter {

    private static final int NODE_ENTRIES = 100;

    /** The elements that precede an entry's fields: the flags, the two parts of the ID and the number of fields. */
    private static final int ENTRY_HEADER_ELEMENTS = 4;

    private final ValueWriter out;
    private final boolean hasActiveTimes;

    StreamWriter(ValueWriter out, boolean hasActiveTimes) {
        this.out = out;
        this.hasActiveTimes = hasActiveTimes;
    }

    /** Writes the type byte and the stream. */
    void write(RedisValue.Stream stream) {
        List<StreamEntry> entries = stream.entries();
        List<List<StreamEntry>> nodes = Lists.partition(entries, NODE_ENTRIES);
        out.writeNumber(hasActiveTimes ? RdbType.STREAM_3 : RdbType.STREAM_2, 1);
        out.writeLength(nodes.size());
        nodes.forEach(this::writeNode);
        out.writeLength(entries.size());
        writeId(stream.history().lastId());
        writeId(entries.isEmpty() ? StreamId.MIN : entries.getFirst().id());
        writeId(stream.history().maxDeletedId());
        out.writeLength(stream.history().entriesAdded());
        out.writeLength(stream.groups().size());
        stream.groups().forEach(this::writeGroup);
    }

    private void writeNode(List<StreamEntry> entries) {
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

    private void writeGroup(RedisValue.Group group) {
        out.writeString(group.name());
        writeId(group.lastDelivered());
        out.writeLength(group.entriesRead());
        Map<byte[], List<StreamId>> idsByOwner = new TreeMap<>(Arrays::compare);
        out.writeLength(group.pending().size());
        for (PendingEntry entry : group.pending()) {
            out.writeRaw(entry.id().bytes());
            out.writeNumber(entry.deliveredMillis(), Long.BYTES);
            out.writeLength(entry.deliveryCount());
            idsByOwner
                    .computeIfAbsent(entry.consumer(), absent -> new ArrayList<>())
                    .add(entry.id());
        }
        out.writeLength(group.consumers().size());
        for (GroupConsumer consumer : group.consumers()) {
            out.writeString(consumer.name());
            out.writeNumber(consumer.seenMillis(), Long.BYTES);
            if (hasActiveTimes) {
                out.writeNumber(consumer.activeMillis(), Long.BYTES);
            }
            List<StreamId> ids = idsByOwner.getOrDefault(consumer.name(), List.of());
            out.writeLength(ids.size());
            ids.forEach(id -> out.writeRaw(id.bytes()));
        }
    }

    private void writeId(StreamId id) {
        out.writeLength(id.millis());
        out.writeLength(id.sequence());
    }
}
