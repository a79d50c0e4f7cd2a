package io.murmur.redis.command.stream;

import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.Reply;
import java.util.List;
import java.util.function.Function;

/** Formats the parts that the replies of stream commands share. */
final class StreamReplies {

    private StreamReplies() {}

    static Reply id(StreamId id) {
        return Reply.bulk(id.toString());
    }

    /** Formats an entry. A pending entry that was deleted has no fields, which are reported as null. */
    static Reply entry(StreamEntry entry) {
        return array(
                id(entry.id()), entry.fields().isEmpty() ? Reply.NIL_ARRAY : array(entry.fields(), Reply.Bulk::new));
    }

    static Reply entries(List<StreamEntry> entries) {
        return array(entries, StreamReplies::entry);
    }

    static Reply array(Reply... items) {
        return new Reply.Array(List.of(items));
    }

    static <T> Reply array(List<T> items, Function<T, Reply> toReply) {
        return new Reply.Array(items.stream().map(toReply).toList());
    }
}
