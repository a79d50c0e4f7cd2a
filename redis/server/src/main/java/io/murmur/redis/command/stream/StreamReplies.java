package io.murmur.redis.command.stream;

import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.Reply;
import java.util.List;

/** Formats the parts that the replies of stream commands share. */
final class StreamReplies {

    private StreamReplies() {}

    static Reply id(StreamId id) {
        return Reply.bulk(id.toString());
    }

    /** Formats an entry. A pending entry that was deleted has no fields, which are reported as null. */
    static Reply entry(StreamEntry entry) {
        return Reply.array(
                id(entry.id()),
                entry.fields().isEmpty() ? Reply.NIL_ARRAY : Reply.arrayOf(entry.fields(), Reply.Bulk::new));
    }

    /** Formats the consumer of a pending entry, which is empty if the entry is released. */
    static Reply consumer(PendingEntry entry) {
        return entry.isReleased() ? Reply.bulk("") : new Reply.Bulk(entry.consumer());
    }

    /** Returns the delivery time of a pending entry as Redis reports it, which is 0 if the entry is released. */
    static long deliveredMillis(PendingEntry entry) {
        return entry.isReleased() ? 0 : entry.deliveredMillis();
    }

    /** Formats an entry for {@code XREADGROUP ... CLAIM}, with its state before this delivery. */
    static Reply claimed(StreamEntry entry, long idleMillis, long deliveryCount) {
        return Reply.array(
                id(entry.id()),
                Reply.arrayOf(entry.fields(), Reply.Bulk::new),
                Reply.number(idleMillis),
                Reply.number(deliveryCount));
    }

    /** Selects {@code count} entries, starting at an index. */
    static Selection<EntryStream> ascending(long first, long count) {
        return new Selection<>(
                Math.toIntExact(count), (stream, from, to) -> entries(stream.range(first + from, first + to)));
    }

    /** Selects the {@code count} entries before an index, starting with the newest. */
    static Selection<EntryStream> descending(long end, long count) {
        return new Selection<>(
                Math.toIntExact(count),
                (stream, from, to) -> entries(stream.range(end - to, end - from).reversed()));
    }

    static Reply entries(List<StreamEntry> entries) {
        return Reply.arrayOf(entries, StreamReplies::entry);
    }
}
