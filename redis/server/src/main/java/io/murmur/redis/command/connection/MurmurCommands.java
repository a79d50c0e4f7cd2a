package io.murmur.redis.command.connection;

import io.murmur.model.Consistency;
import io.murmur.model.ring.Caches;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.command.LevelOptions;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements MURMUR, the extension command that selects consistency levels and caches. */
public final class MurmurCommands implements CommandGroup {

    private final Caches caches;

    public MurmurCommands(Caches caches) {
        this.caches = caches;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.container(
                "murmur",
                "",
                "Selects consistency levels and caches (Murmur extension).",
                Command.keyless(
                                "murmur|level",
                                -2,
                                "",
                                "Gets or sets the connection's consistency levels.",
                                this::level)
                        .notInScripts(),
                Command.keyless(
                                "murmur|with",
                                -5,
                                "",
                                "Runs one command at the given consistency levels:" + " MURMUR WITH LEVEL one GET key.",
                                call -> call.fail("ERR MURMUR WITH cannot be nested in another command"))
                        .with(Command.Flag.MOVABLEKEYS),
                Command.keyless("murmur|cache", -2, "", "Gets or sets the connection's cache.", this::cache)
                        .notInScripts(),
                Command.keyless("murmur|caches", 2, "", "Lists the caches.", this::caches),
                Command.help(
                        "murmur",
                        "",
                        "LEVEL",
                        "    Return the connection's read, write and serial consistency levels.",
                        "LEVEL (LEVEL <level> | READ <level> | WRITE <level> | SERIAL <level>) ...",
                        "    Set the connection's levels. LEVEL DEFAULT restores the defaults.",
                        "    SERIAL local_serial runs atomic commands within this node's region.",
                        "WITH (LEVEL <level> | READ <level> | WRITE <level> | SERIAL <level>) ..."
                                + " <command> [<arg> ...]",
                        "    Run one command at the given levels.",
                        "CACHE [<name>]",
                        "    Return or select the connection's cache.",
                        "CACHES",
                        "    List the caches.")));
    }

    private void level(CommandCall call) {
        CommandRequest request = call.request();
        ClientSession session = call.session();
        if (request.size() == 2) {
            call.reply(levels(session));
            return;
        }
        if (request.size() == 3 && request.is(2, "default")) {
            session.resetLevels();
        } else {
            LevelOptions requested = LevelOptions.of(request, 2);
            if (requested.end() != request.size()) {
                throw CommandException.syntax();
            }
            if (Consistency.ANY.equals(requested.read())) {
                throw new CommandException("ERR level ANY is for writes; read at ONE or above");
            }
            session.setLevels(requested.applyTo(session.levels()));
        }
        call.reply(Reply.OK);
    }

    private static Reply levels(ClientSession session) {
        return new Reply.Pairs(List.of(
                CommandSupport.pair(
                        "read", text(session.levels().read(), session.cache().readLevel())),
                CommandSupport.pair(
                        "write", text(session.levels().write(), session.cache().writeLevel())),
                CommandSupport.pair(
                        "serial", Reply.bulk(session.levels().atomic().toString()))));
    }

    private static Reply text(@Nullable Consistency requested, Consistency cacheDefault) {
        return Reply.bulk((requested == null ? cacheDefault : requested).toString());
    }

    private void cache(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            call.reply(Reply.bulk(call.session().cache().name()));
        } else if (request.size() == 3) {
            call.session().selectCache(CommandSupport.cache(request.text(2), caches));
            call.reply(Reply.OK);
        } else {
            throw CommandException.syntax();
        }
    }

    private void caches(CommandCall call) {
        call.reply(Reply.arrayOf(caches.names(), Reply::bulk));
    }
}
