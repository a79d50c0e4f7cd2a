package io.murmur.redis.command.stream;

import static io.murmur.redis.command.stream.StreamAccessor.groupOfSubcommand;
import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.function.Function;

/** Implements the subcommands of XGROUP. */
final class GroupCommands {

    private static final String NO_KEY = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you"
            + " may want to use the MKSTREAM option to create an empty stream automatically.";

    private final StreamAccessor streams;

    GroupCommands(StreamAccessor streams) {
        this.streams = streams;
    }

    /** The options of CREATE and SETID. */
    private record Options(boolean mayCreateStream, long entriesRead) {

        static Options of(CommandRequest request) {
            boolean mayCreateStream = false;
            long entriesRead = ConsumerGroup.UNKNOWN;
            for (int index = 5; index < request.size(); index++) {
                if (request.is(index, "MKSTREAM") && request.is(1, "CREATE")) {
                    mayCreateStream = true;
                } else if (request.is(index, "ENTRIESREAD") && index + 1 < request.size()) {
                    entriesRead = request.integer(++index);
                    check(entriesRead >= ConsumerGroup.UNKNOWN, "ERR value for ENTRIESREAD must be positive or -1");
                } else {
                    throw CommandException.subcommandSyntax(request);
                }
            }
            return new Options(mayCreateStream, entriesRead);
        }

        long entriesReadOf(EntryStream stream) {
            return Math.min(entriesRead, stream.history().entriesAdded());
        }
    }

    void create(CommandCall call) {
        CommandRequest request = call.request();
        Options options = Options.of(request);
        byte[] name = StreamArguments.name(request, 3);
        streams.update(call, 2, stream -> {
            check(stream.exists() || options.mayCreateStream(), NO_KEY);
            StreamId id = request.is(4, "$") ? stream.lastId() : StreamArguments.id(request, 4);
            check(stream.group(name) == null, "BUSYGROUP Consumer Group name already exists");
            stream.createGroup(name, id, options.entriesReadOf(stream));
            return Reply.OK;
        });
    }

    void setId(CommandCall call) {
        CommandRequest request = call.request();
        Options options = Options.of(request);
        updateExisting(call, stream -> {
            ConsumerGroup group = groupOfSubcommand(stream, request);
            StreamId id = request.is(4, "$") ? stream.lastId() : StreamArguments.bound(request.truncated(4), 0);
            group.setPosition(id, options.entriesReadOf(stream));
            return Reply.OK;
        });
    }

    void destroy(CommandCall call) {
        updateExisting(call, stream -> stream.destroyGroup(call.request().argument(3)) ? Reply.ONE : Reply.ZERO);
    }

    void createConsumer(CommandCall call) {
        CommandRequest request = call.request();
        byte[] name = StreamArguments.name(request, 4);
        long now = streams.nowMillis(call);
        updateExisting(
                call, stream -> groupOfSubcommand(stream, request).createConsumer(name, now) ? Reply.ONE : Reply.ZERO);
    }

    void deleteConsumer(CommandCall call) {
        CommandRequest request = call.request();
        byte[] name = StreamArguments.name(request, 4);
        updateExisting(
                call, stream -> Reply.number(groupOfSubcommand(stream, request).deleteConsumer(name)));
    }

    private void updateExisting(CommandCall call, Function<EntryStream, Reply> change) {
        streams.update(call, 2, stream -> {
            check(stream.exists(), NO_KEY);
            return change.apply(stream);
        });
    }
}
