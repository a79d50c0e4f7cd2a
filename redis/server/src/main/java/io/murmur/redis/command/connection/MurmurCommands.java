package io.murmur.redis.command.connection;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.model.Consistency;
import io.murmur.model.ring.Caches;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.command.LevelOptions;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandOrder;
import java.util.List;

/** Implements MURMUR, the extension command that selects consistency levels and caches, and lists the nodes. */
public final class MurmurCommands implements CommandGroup {

    private final Caches caches;
    private final RedisTopology.Source source;

    public MurmurCommands(Caches caches, RedisTopology.Source source) {
        this.caches = caches;
        this.source = source;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("murmur|level", this::level);
        handlers.add("murmur|order", MurmurCommands::order);
        handlers.add("murmur|with", call -> call.fail("ERR MURMUR WITH cannot be nested in another command"));
        handlers.add("murmur|cache", this::cache);
        handlers.add("murmur|caches", this::caches);
        handlers.add("murmur|nodes", this::nodes);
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
            checkSyntax(requested.end() == request.size());
            check(!Consistency.ANY.equals(requested.read()), "ERR level ANY is for writes; read at ONE or above");
            session.setLevels(requested.applyTo(session.levels()));
        }
        call.reply(Reply.OK);
    }

    private static Reply levels(ClientSession session) {
        return new Reply.Pairs(List.of(
                CommandSupport.pair("read", text(session.levels().readLevel(session.cache()))),
                CommandSupport.pair("write", text(session.levels().writeLevel(session.cache()))),
                CommandSupport.pair("serial", text(session.levels().atomic()))));
    }

    private static Reply text(Consistency level) {
        return Reply.bulk(level.toString());
    }

    private static void order(CommandCall call) {
        checkSyntax(call.request().size() <= 3);
        if (call.request().size() == 2) {
            call.reply(Reply.bulk(call.session().order().text()));
        } else {
            call.session().setOrder(CommandOrder.parse(call.request().text(2)));
            call.reply(Reply.OK);
        }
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

    private void nodes(CommandCall call) {
        boolean isExternal = call.session().connection().isExternal();
        CommandSupport.onResult(
                source.fetch(),
                call,
                topology -> call.reply(Reply.arrayOf(
                        topology.redisServers(isExternal),
                        node -> Reply.array(
                                Reply.bulk(node.member().host()), Reply.bulk(Integer.toString(node.respPort()))))));
    }
}
