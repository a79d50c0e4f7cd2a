package io.murmur.redis.command.data;

import io.murmur.model.Cell;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.PartChange;
import io.murmur.redis.pubsub.PartsAnswer;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.HashFields;
import io.murmur.redis.value.Word;
import java.util.List;

/** HIMPORT: writes many hashes with the same fields, whose names a connection says once. */
public final class HashImportCommands implements CommandGroup {

    private static final String SINCE = "8.10.0";

    private final Keyspace keyspace;

    public HashImportCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.HASH;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.holding(
                "himport",
                SINCE,
                "Writes many hashes with the same fields.",
                List.of(
                        Command.plain("himport|prepare", -4, SINCE, "Says the names of fields.", this::prepare)
                                .with(Flag.DENYOOM),
                        Command.writing(
                                        "himport|set",
                                        -5,
                                        KeyPlaces.OF_SUBCOMMAND,
                                        SINCE,
                                        "Writes a hash of prepared fields.",
                                        this::set)
                                .with(Flag.DENYOOM),
                        Command.plain(
                                "himport|discard",
                                3,
                                SINCE,
                                "Forgets prepared fields.",
                                call -> call.answer(
                                        call.session()
                                                        .fieldNames()
                                                        .discard(call.request().word(2))
                                                ? Reply.ONE
                                                : Reply.ZERO)),
                        Command.plain(
                                "himport|discardall",
                                2,
                                SINCE,
                                "Forgets all prepared fields.",
                                call -> call.answer(
                                        Reply.number(call.session().fieldNames().discardAll()))),
                        Command.help(
                                "himport",
                                SINCE,
                                "PREPARE <name> <field> [<field> ...]",
                                "    Prepare the names of fields for this connection, under a name.",
                                "SET <key> <name> <value> [<value> ...]",
                                "    Write a hash of these fields in the place of what the key holds.",
                                "DISCARD <name>",
                                "    Forget the fields under a name.",
                                "DISCARDALL",
                                "    Forget all of them."))));
    }

    private void prepare(CommandCall call) {
        CommandRequest request = call.request();
        List<byte[]> fields = request.words(3);
        if (fields.stream().map(Word::new).distinct().count() < fields.size()) {
            throw new CommandRefusal("ERR duplicate field name in fieldset");
        }
        call.session().fieldNames().prepare(request.word(2), fields);
        call.answer(Reply.OK);
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        List<byte[]> fields = call.session().fieldNames().get(request.word(3));
        if (fields == null) {
            throw new CommandRefusal("ERR no such fieldset: prepare it on this connection (HIMPORT PREPARE)");
        }
        List<byte[]> values = request.words(4);
        if (values.size() != fields.size()) {
            throw new CommandRefusal(
                    "ERR value count does not match the fieldset: it has " + fields.size() + " fields");
        }
        HashFields hash = new HashFields();
        List<PartChange> written = hash.noteChanges();
        for (int i = 0; i < values.size(); i++) {
            hash.put(new Word(fields.get(i)), values.get(i), Cell.NEVER);
        }
        keyspace.change(
                call,
                request.word(2),
                (current, now) -> {
                    HashFields.checkKind(current);
                    return CollectionKeys.replacement(call, hash, now, new PartsAnswer(Reply.OK, written));
                },
                done -> call.answer(done.reply()));
    }
}
