package io.murmur.redis.server;

import io.murmur.model.CacheSettings;
import io.murmur.redis.command.CommandRights;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.LevelWords;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.security.User;
import java.util.Arrays;
import java.util.List;

/** Check of what a client asks for: which command it is, at which levels, and whether this client may run it here and now. */
final class CommandResolver {

    private final RespServer server;
    private final ClientSession session;
    private final Redirects.Way way;

    CommandResolver(RespServer server, ClientSession session, Redirects.Way way) {
        this.server = server;
        this.session = session;
        this.way = way;
    }

    /** Returns the command that is to run; or throws a {@link CommandRefusal}, which is the answer. */
    ResolvedCommand resolve(CommandRequest request) {
        if (request.isCut()) {
            throw new CommandRefusal(
                    "TRYAGAIN overloaded: this node has no room for so long a request now; nothing was done");
        }
        if (server.security() != null && session.user() == null) {
            return admitted(request);
        }
        Command command = command(request);
        Levels levels = session.levels();
        CommandRequest inner = request;
        if (command.name().equals(LevelWords.WITH)) {
            LevelWords said = LevelWords.of(request, 2);
            if (said.end() == request.size()) {
                throw new CommandRefusal(
                        "ERR a command is missing behind the levels, as in MURMUR WITH LEVEL one GET key");
            }
            inner = request.from(said.end());
            levels = said.over(session.levels());
            command = command(inner);
            if (command.name().equals(LevelWords.WITH)) {
                throw new CommandRefusal("ERR MURMUR WITH within MURMUR WITH");
            }
        }
        List<byte[]> keys = command.keys().of(inner);
        CacheSettings cache = CommandRights.cache(server.host(), session, command, inner, keys);
        checkRights(command, cache, false);
        if (session.protocol() == 2) {
            session.subscriptions().check(command);
        }
        String notReady = command.rights().isEmpty() ? null : server.host().notReadyBecause();
        if (notReady != null) {
            server.statistics().of(command).reject();
            throw new CommandRefusal("LOADING " + notReady);
        }
        String moved = keys.isEmpty() ? null : way.redirect(keys.get(0));
        if (moved != null) {
            throw new CommandRefusal(moved);
        }
        int[] hashes = new int[keys.size()];
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = Arrays.hashCode(keys.get(i));
        }
        return new ResolvedCommand(command, inner, levels, cache, hashes);
    }

    /** As {@link ClientSession.Line#resolve}. */
    ResolvedCommand resolve(CommandRequest request, CacheSettings cache) {
        Command command = command(request);
        checkRights(command, cache, true);
        return new ResolvedCommand(command, request, session.levels(), cache, new int[0]);
    }

    private Command command(CommandRequest request) {
        Command command = server.commands().named(request);
        try {
            Commands.check(command, request);
        } catch (CommandRefusal e) {
            server.statistics().of(command).reject();
            throw e;
        }
        return command;
    }

    /** Of who has not said who it is. */
    private ResolvedCommand admitted(CommandRequest request) {
        Command command;
        try {
            command = server.commands().of(request);
        } catch (CommandRefusal e) {
            throw new CommandRefusal(SessionErrors.NO_AUTH);
        }
        if (!command.flags().contains(Command.Flag.NO_AUTH)) {
            server.statistics().of(command).reject();
            throw new CommandRefusal(SessionErrors.NO_AUTH);
        }
        return new ResolvedCommand(command, request, session.levels(), session.cache(), new int[0]);
    }

    private void checkRights(Command command, CacheSettings cache, boolean isOfScript) {
        User user = session.user();
        String refusal = user == null ? null : CommandRights.refusal(command, user, cache.name());
        if (refusal != null) {
            server.statistics().of(command).reject();
            server.statistics().watch().aclLog().addCommand(command.name(), session, isOfScript);
            throw new CommandRefusal("NOPERM " + refusal);
        }
    }

    /** Returns what the client hears: the answer, where there is room for it, and where the command could not have been done elsewhere. */
    Reply told(PendingCommand command, Reply answer) {
        if (answer instanceof Reply.Failed failed && failed.mayDoElsewhere()) {
            return orElsewhere(command, failed);
        }
        return command.isWrite() ? answer : server.admit(answer);
    }

    /** Returns where to go instead, when this took so long that this node was frozen or cut off, and the client routes by itself. */
    private Reply orElsewhere(PendingCommand command, Reply.Failed failed) {
        ResolvedCommand resolved = command.resolved();
        if (resolved == null
                || resolved.keys().length == 0
                || !server.pauses().areLongEnough(System.nanoTime() - command.beganNanos())) {
            return failed;
        }
        String moved =
                way.elsewhere(resolved.command().keys().of(resolved.request()).get(0));
        return moved == null ? failed : new Reply.Failed(moved);
    }
}
