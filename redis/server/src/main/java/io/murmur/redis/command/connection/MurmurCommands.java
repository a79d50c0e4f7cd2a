package io.murmur.redis.command.connection;

import io.murmur.model.Level;
import io.murmur.model.ring.Caches;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.LevelWords;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** MURMUR: what Redis has no words for. */
public final class MurmurCommands implements CommandGroup {

    private final Caches caches;

    public MurmurCommands(Caches caches) {
        this.caches = caches;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.MURMUR;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.holding(
                "murmur",
                "",
                "What Redis has no words for: levels and caches.",
                List.of(
                        Command.plain(
                                "murmur|level",
                                -2,
                                "",
                                "At which levels this connection reads and writes; tells or changes it.",
                                this::level),
                        Command.plain(
                                        "murmur|with",
                                        -5,
                                        "",
                                        "Runs one command at other levels, as MURMUR WITH LEVEL one GET key.",
                                        call -> call.refuse("ERR MURMUR WITH within another command"))
                                .with(Command.Flag.MOVABLEKEYS),
                        Command.plain(
                                "murmur|cache",
                                -2,
                                "",
                                "Which cache this connection's keys are of; tells or changes it.",
                                this::cache),
                        Command.plain("murmur|caches", 2, "", "Which caches there are.", this::caches),
                        Command.help(
                                "murmur",
                                "",
                                "LEVEL",
                                "    Tells at which levels this connection reads and writes.",
                                "LEVEL (LEVEL <level> | READ <level> | WRITE <level>) ...",
                                "    From now on; LEVEL DEFAULT for those of the cache.",
                                "WITH (LEVEL <level> | READ <level> | WRITE <level>) ... <command> [<arg> ...]",
                                "    Runs one command at these levels.",
                                "CACHE [<name>]",
                                "    Tells or chooses the cache of this connection's keys.",
                                "CACHES",
                                "    Tells which caches there are."))));
    }

    private void level(CommandCall call) {
        CommandRequest request = call.request();
        ClientSession session = call.session();
        if (request.size() == 2) {
            call.answer(levels(session));
            return;
        }
        if (request.size() == 3 && request.is(2, "default")) {
            session.goBy(Levels.OF_CACHE);
        } else {
            LevelWords said = LevelWords.of(request, 2);
            if (said.end() != request.size()) {
                throw CommandRefusal.syntax();
            }
            if (Level.ANY.equals(said.read())) {
                throw new CommandRefusal("ERR level ANY is for writes; read at ONE or above");
            }
            session.goBy(said.over(session.levels()));
        }
        call.answer(Reply.OK);
    }

    private static Reply levels(ClientSession session) {
        return new Reply.Pairs(List.of(
                ServerWords.pair(
                        "read", text(session.levels().read(), session.cache().readLevel())),
                ServerWords.pair(
                        "write", text(session.levels().write(), session.cache().writeLevel()))));
    }

    private static Reply text(@Nullable Level said, Level ofCache) {
        return ServerWords.bulk((said == null ? ofCache : said).toString());
    }

    private void cache(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            call.answer(ServerWords.bulk(call.session().cache().name()));
        } else if (request.size() == 3) {
            call.session().use(ServerWords.cache(request.text(2), caches));
            call.answer(Reply.OK);
        } else {
            throw CommandRefusal.syntax();
        }
    }

    private void caches(CommandCall call) {
        call.answer(
                new Reply.Items(caches.names().stream().map(ServerWords::bulk).toList()));
    }
}
