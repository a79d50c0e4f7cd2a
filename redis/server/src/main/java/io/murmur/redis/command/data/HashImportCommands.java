package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.ReplyWithFieldChanges;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;

/** Implements HIMPORT, which writes many hashes with the same fields. A connection sends the field names only once. */
public final class HashImportCommands implements CommandGroup {

    private final Keyspace keyspace;

    public HashImportCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("himport|prepare", this::prepare);
        handlers.add("himport|set", this::set);
        handlers.add(
                "himport|discard",
                call -> call.reply(
                        call.session().fieldsets().discard(call.request().argument(2)) ? Reply.ONE : Reply.ZERO));
        handlers.add(
                "himport|discardall",
                call -> call.reply(Reply.number(call.session().fieldsets().discardAll())));
    }

    private void prepare(CommandCall call) {
        CommandRequest request = call.request();
        List<byte[]> fields = request.arguments(3);
        if (fields.stream().map(BinaryString::new).distinct().count() < fields.size()) {
            throw new CommandException("ERR duplicate field name in fieldset");
        }
        call.session().fieldsets().prepare(request.argument(2), fields);
        call.reply(Reply.OK);
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        List<byte[]> fields = require(
                call.session().fieldsets().get(request.argument(3)),
                "ERR no such fieldset: prepare it on this connection (HIMPORT PREPARE)");
        List<byte[]> values = request.arguments(4);
        if (values.size() != fields.size()) {
            throw new CommandException(
                    "ERR value count does not match the fieldset: it has " + fields.size() + " fields");
        }
        keyspace.update(
                call,
                request.argument(2),
                (current, now) -> {
                    if (current != null && !HashFields.isHash(current)) {
                        throw CommandException.wrongType();
                    }
                    HashFields hash = HashFields.empty(keyspace.pages(call, request.argument(2)));
                    List<FieldChange> written = hash.recordChanges();
                    for (int i = 0; i < values.size(); i++) {
                        hash.put(new BinaryString(fields.get(i)), values.get(i), Cell.NEVER);
                    }
                    return CollectionAccessor.replacement(
                            call, hash, now, new ReplyWithFieldChanges(Reply.OK, written));
                },
                done -> call.reply(done.reply()));
    }
}
