package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.model.Units;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.Function;

/** Implements the commands that add, trim and list the entries of one stream. */
final class EntryCommands {

    private static final String ADD_ARITY = "ERR wrong number of arguments for 'xadd' command";

    private final StreamAccessor streams;
    private final int maxBytes;

    EntryCommands(StreamAccessor streams, int maxBytes) {
        this.streams = streams;
        this.maxBytes = maxBytes;
    }

    void add(CommandCall call) {
        CommandRequest request = call.request();
        TrimOptions options = new TrimOptions(request, true);
        check(options.end() < request.size(), ADD_ARITY);
        Function<EntryStream, StreamId> newId = newId(call, request.truncated(options.end()));
        List<byte[]> fields = request.arguments(options.end() + 1);
        check(!fields.isEmpty() && fields.size() % 2 == 0, ADD_ARITY);
        if (StreamEntry.bytesOf(fields) > maxBytes) {
            throw new CommandException(
                    "ERR the stream entry exceeds " + Units.bytes(maxBytes) + "; split it into several entries");
        }
        streams.update(call, 1, stream -> {
            if (!stream.exists() && !options.mayCreate()) {
                return Reply.NIL;
            }
            check(!stream.isOutOfIds(), "ERR The stream has exhausted the last possible ID, unable to add more items");
            StreamId id = newId.apply(stream);
            check(
                    id.isAfter(stream.lastId()),
                    "ERR The ID specified in XADD is equal or smaller than the target stream top item");
            stream.add(id, fields);
            options.trim(stream);
            return StreamReplies.id(id);
        });
    }

    /** Parses {@code *}, {@code millis-*} or an explicit ID. */
    private Function<EntryStream, StreamId> newId(CommandCall call, String text) {
        if (text.equals("*")) {
            long now = streams.nowMillis(call);
            return stream -> stream.nextId(now);
        }
        if (text.endsWith("-*")) {
            long millis = StreamArguments.id(text.replace("-*", "-0")).millis();
            return stream -> new StreamId(
                    millis, stream.lastId().millis() == millis ? stream.lastId().sequence() + 1 : 0);
        }
        StreamId id = StreamArguments.id(text);
        check(!id.equals(StreamId.MIN), "ERR The ID specified in XADD must be greater than 0-0");
        return stream -> id;
    }

    void trim(CommandCall call) {
        TrimOptions options = new TrimOptions(call.request(), false);
        streams.update(call, 1, stream -> Reply.number(options.trim(stream)));
    }

    void length(CommandCall call) {
        streams.read(call, 1, stream -> Reply.number(stream.length()));
    }

    void range(CommandCall call, boolean isReverse) {
        CommandRequest request = call.request();
        StreamId first = StreamArguments.rangeStart(request, isReverse ? 3 : 2);
        StreamId last = StreamArguments.rangeEnd(request, isReverse ? 2 : 3);
        long limit = rangeLimit(request);
        streams.read(call, 1, stream -> {
            if (limit == 0 && stream.exists()) {
                return Reply.NIL_ARRAY;
            }
            long from = stream.countBefore(first);
            long to = stream.countUpTo(last);
            long count = Math.clamp(to - from, 0, limit);
            return streams.reply(
                    call,
                    request.argument(1),
                    stream,
                    isReverse ? StreamReplies.descending(to, count) : StreamReplies.ascending(from, count));
        });
    }

    private static long rangeLimit(CommandRequest request) {
        long limit = Long.MAX_VALUE;
        for (int index = 4; index < request.size(); index += 2) {
            checkSyntax(request.is(index, "COUNT") && index + 1 < request.size());
            limit = Math.max(0, request.integer(index + 1));
        }
        return limit;
    }

    void setId(CommandCall call) {
        StreamHistory given = parseHistory(call.request());
        streams.update(call, 1, stream -> {
            check(stream.exists(), "ERR no such key");
            StreamHistory current = stream.history();
            long entriesAdded = given.entriesAdded() < 0 ? current.entriesAdded() : given.entriesAdded();
            StreamId maxDeleted =
                    given.maxDeletedId().equals(StreamId.MIN) ? current.maxDeletedId() : given.maxDeletedId();
            check(
                    !current.maxDeletedId().isAfter(given.lastId()),
                    "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
            check(
                    !stream.newestId().isAfter(given.lastId()),
                    "ERR The ID specified in XSETID is smaller than the target stream top item");
            check(
                    entriesAdded >= stream.length(),
                    "ERR The entries_added specified in XSETID is smaller than the target stream length");
            stream.setHistory(new StreamHistory(given.lastId(), maxDeleted, entriesAdded));
            return Reply.OK;
        });
    }

    /** Parses the arguments of XSETID. Omitted options are -1 and {@link StreamId#MIN}. */
    private static StreamHistory parseHistory(CommandRequest request) {
        StreamId lastId = StreamArguments.id(request, 2);
        StreamId maxDeleted = StreamId.MIN;
        long entriesAdded = -1;
        for (int index = 3; index < request.size(); index += 2) {
            checkSyntax(index + 1 < request.size());
            if (request.is(index, "ENTRIESADDED")) {
                entriesAdded = request.integer(index + 1);
                check(entriesAdded >= 0, "ERR entries_added must be positive");
            } else {
                checkSyntax(request.is(index, "MAXDELETEDID"));
                maxDeleted = StreamArguments.id(request, index + 1);
                check(
                        !maxDeleted.isAfter(lastId),
                        "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
            }
        }
        return new StreamHistory(lastId, maxDeleted, entriesAdded);
    }
}
