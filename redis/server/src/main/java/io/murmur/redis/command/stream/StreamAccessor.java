package io.murmur.redis.command.stream;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.model.Cell;
import io.murmur.redis.command.data.CollectionAccessor;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.pubsub.ReplyWithStreamEvents;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads and updates keys that store streams. Functions may run several times, and on any thread. */
final class StreamAccessor {

    private final Keyspace keyspace;
    private final CollectionAccessor<EntryStream> streams;

    StreamAccessor(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.streams = new CollectionAccessor<>(keyspace, EntryStream::of);
    }

    /** Returns the Unix time in milliseconds, for IDs and delivery times. It is constant in a transaction or script. */
    long nowMillis(CommandCall call) {
        return keyspace.wallMillis(call) - keyspace.leadMillis();
    }

    /** Decodes a cell within a function of the keyspace. */
    EntryStream decode(CommandCall call, byte[] key, Cell.@Nullable Live cell) {
        if (cell != null && !EntryStream.isStream(cell)) {
            throw CommandException.wrongType();
        }
        return EntryStream.of(cell, keyspace.wallMillis(call), keyspace.pages(call, key));
    }

    /** Reads the stream whose key is at an index of the request, and replies with the function's result. */
    void read(CommandCall call, int keyIndex, Function<EntryStream, Reply> toReply) {
        streams.read(call, call.request().argument(keyIndex), toReply);
    }

    /** Returns the reply for some entries of a stream. Call it within a function, before that changes the stream. */
    Reply reply(CommandCall call, byte[] key, EntryStream stream, Selection<EntryStream> entries) {
        return streams.reply(call, key, stream, entries);
    }

    /** Atomically updates the stream whose key is at an index of the request, and replies with the function's result. */
    void update(CommandCall call, int keyIndex, Function<EntryStream, Reply> change) {
        update(call, keyIndex, change, call::reply);
    }

    /** Atomically updates a stream, and passes the function's result to the callback. */
    void update(CommandCall call, int keyIndex, Function<EntryStream, Reply> change, Consumer<Reply> callback) {
        streams.update(
                call,
                call.request().argument(keyIndex),
                stream -> new ReplyWithStreamEvents(change.apply(stream), stream.events()),
                result -> callback.accept(result.reply()));
    }

    /** Returns the group of a request that starts with {@code COMMAND key group}, or throws {@code NOGROUP}. */
    static ConsumerGroup group(EntryStream stream, CommandRequest request) {
        ConsumerGroup group = stream.group(request.argument(2));
        if (group == null) {
            throw new CommandException(noGroupError(request, 1, 2));
        }
        return group;
    }

    static String noGroupError(CommandRequest request, int keyIndex, int groupIndex) {
        return "NOGROUP No such key '" + request.truncated(keyIndex) + "' or consumer group '"
                + request.truncated(groupIndex) + "'";
    }

    /** Returns the group of a request that starts with {@code COMMAND SUBCOMMAND key group}, or throws {@code NOGROUP}. */
    static ConsumerGroup groupOfSubcommand(EntryStream stream, CommandRequest request) {
        ConsumerGroup group = stream.group(request.argument(3));
        if (group == null) {
            throw new CommandException("NOGROUP No such consumer group '" + request.truncated(3) + "' for key name '"
                    + request.truncated(2) + "'");
        }
        return group;
    }
}
