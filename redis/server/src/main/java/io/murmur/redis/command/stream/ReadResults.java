package io.murmur.redis.command.stream;

import io.murmur.model.Units;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Collects the reply to XREAD or XREADGROUP. Limits its size, because a request can repeat a key. Not thread-safe. */
final class ReadResults {

    private final List<Map.Entry<Reply, Reply>> streams = new ArrayList<>();
    private long bytes;

    /** Adds the entries of a stream, unless they are {@link Reply#NIL}. */
    void add(byte[] key, Reply entries) {
        if (entries instanceof Reply.Nil) {
            return;
        }
        CommandException.check(
                bytes <= Keyspace.MAX_VALUE_BYTES,
                "ERR the requested entries exceed " + Units.bytes(Keyspace.MAX_VALUE_BYTES)
                        + " in total; use a lower COUNT");
        bytes += ReplyWriter.bytesOf(entries);
        streams.add(Map.entry(new Reply.Bulk(key), entries));
    }

    /** Returns the reply, or {@link Reply#NIL} if no stream was added. */
    Reply reply() {
        return streams.isEmpty() ? Reply.NIL : new Reply.NestedPairs(new Reply.Pairs(streams));
    }
}
