package io.murmur.redis.server;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.model.Units;
import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.LevelOptions;
import io.murmur.redis.command.cluster.MasterSlots;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.ServerMode;
import io.murmur.security.SecretHash;
import io.murmur.security.User;
import io.murmur.transport.Tls;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a request to its command, cache and consistency levels, and checks that the client may run it on this node.
 */
final class CommandResolver {

    private final RespServer server;
    private final ClientSession session;
    private final Commands commands;
    private final CommandPermissions.CacheLookup caches;
    private final boolean isRedirectable;
    private final Redirects.ClientRouting routing;

    CommandResolver(RespServer server, ClientSession session, Redirects.ClientRouting routing) {
        this.server = server;
        this.session = session;
        this.commands = server.commands(session.connection().mode());
        this.isRedirectable = session.connection().mode().isCluster();
        this.routing = routing;
        this.caches = session.connection()::cacheOf;
    }

    /** Returns the command to run, or throws a {@link CommandException} with the error reply. */
    ResolvedCommand resolve(CommandRequest request) {
        String rejection = request.rejection();
        if (rejection != null) {
            throw new CommandException(rejection);
        }
        if (server.needsLogin(session) || isLoginProbe(request)) {
            return resolveUnauthenticated(request);
        }
        Command command = command(request);
        Levels levels = session.levels();
        CommandRequest inner = request;
        if (command.name().equals(LevelOptions.WITH)) {
            LevelOptions overrides = LevelOptions.of(request, 2);
            check(
                    overrides.end() != request.size(),
                    "ERR expected a command after the levels, as in MURMUR WITH LEVEL one GET key");
            inner = request.from(overrides.end());
            levels = overrides.applyTo(session.levels());
            command = command(inner);
            check(!command.name().equals(LevelOptions.WITH), "ERR MURMUR WITH cannot be nested");
        }
        List<byte[]> keys = keysOf(command, inner);
        if (inner.bytes() > Limits.VALUE_CEILING_BYTES && !command.has(Command.Flag.LARGE_VALUES)) {
            checkFlatArguments(inner);
        }
        CacheSettings selected = session.cache();
        CacheSettings cache = CommandPermissions.cache(caches, selected, command, inner, keys);
        checkPermissions(command, inner, cache, false);
        if (session.protocol() == 2) {
            session.subscriptions().check(command);
        }
        boolean needsCluster =
                !command.permissions().isEmpty() || command.name().equals("time");
        String notReady = needsCluster ? server.host().notReadyBecause() : null;
        if (notReady != null) {
            server.statistics().of(command).reject();
            throw new CommandException("LOADING " + notReady);
        }
        if (isRedirectable && keys.isEmpty() && command.has(Command.Flag.SLOT_MAP)) {
            server.redirects().recordRefresh();
        }
        String moved = keys.isEmpty() || !isRedirectable ? null : redirect(command, keys.get(0));
        if (moved != null) {
            throw new CommandException(moved);
        }
        return new ResolvedCommand(command, inner, levels, selected, cache, keys, command.handler());
    }

    /**
     * Returns whether a request must get {@code NOAUTH} although security is optional. Redisson sends its password to
     * Sentinels only if one has rejected an anonymous {@code PING} at its start, so it would lose them with
     * {@code security: on}.
     */
    private boolean isLoginProbe(CommandRequest request) {
        return server.security() != null
                && session.user() == null
                && !session.hasLoggedInAnonymously()
                && request.is(0, "ping")
                && session.connection().mode() == ServerMode.SENTINEL
                && Tls.isUsedBy(session.connection().channel());
    }

    private List<byte[]> keysOf(Command command, CommandRequest request) {
        List<byte[]> keys = command.keys().of(request);
        Limits limits = server.host().limits();
        for (byte[] key : keys) {
            CommandException.checkKey(key, limits);
        }
        return keys;
    }

    private static void checkFlatArguments(CommandRequest request) {
        for (byte[] argument : request.arguments(1)) {
            if (argument.length > Limits.VALUE_CEILING_BYTES) {
                throw new CommandException("ERR bad request: value too large: " + Units.exactBytes(argument.length)
                        + "; at most " + Units.bytes(Limits.VALUE_CEILING_BYTES)
                        + " are allowed, except in commands that store a string");
            }
        }
    }

    /** Returns the {@code MOVED} error for a command, or null if the command should run on this node. */
    private @Nullable String redirect(Command command, byte[] key) {
        // A client that reads no reply would not follow the redirect, and its write would be lost.
        if (session.connection().isFireAndForget() || session.skipsNextReply()) {
            return null;
        }
        String moved = routing.redirect(key);
        // Transactions may use any keys, and clients do not follow redirects within them.
        if (moved != null || session.transaction().isOpen() || command.name().equals("watch")) {
            return moved;
        }
        MasterSlots.Assignment masters =
                server.host().masterSlots().getIfComputed(session.cache().replicas());
        User user = session.user();
        boolean hasPassword = user != null && user.secret() instanceof SecretHash.OfPassword;
        return masters == null ? null : routing.redirectIfMapIsStale(key, masters, hasPassword, session::nanoTime);
    }

    /** Resolves a command issued by a script; see {@link ClientSession.Connection#resolve}. */
    ResolvedCommand resolve(CommandRequest request, CacheSettings selected) {
        Command command = command(request);
        List<byte[]> keys = keysOf(command, request);
        CacheSettings cache = CommandPermissions.cache(caches, selected, command, request, keys);
        checkPermissions(command, request, cache, true);
        return new ResolvedCommand(command, request, session.levels(), selected, cache, keys, command.handler());
    }

    /** Implements {@link ClientSession.Connection#isPermitted}. */
    boolean isPermitted(CommandRequest request, CacheSettings selected) {
        Command command = commands.of(request);
        return denial(command, request, CommandPermissions.cache(caches, selected, command, request)) == null;
    }

    private Command command(CommandRequest request) {
        Command command = commands.named(request);
        try {
            Commands.checkArity(command, request);
        } catch (CommandException e) {
            server.statistics().of(command).reject();
            throw e;
        }
        return command;
    }

    /** Resolves a request from an unauthenticated client, which may only run {@code NO_AUTH} commands. */
    private ResolvedCommand resolveUnauthenticated(CommandRequest request) {
        Command command;
        try {
            command = commands.of(request);
        } catch (CommandException e) {
            throw new CommandException(SessionErrors.NO_AUTH);
        }
        if (!command.has(Command.Flag.NO_AUTH)) {
            server.statistics().of(command).reject();
            server.audit().recordRejection(session, "sent a command without logging in");
            throw new CommandException(SessionErrors.NO_AUTH);
        }
        return new ResolvedCommand(command, request, session.levels(), session.cache());
    }

    private void checkPermissions(Command command, CommandRequest request, CacheSettings cache, boolean isFromScript) {
        AccessDenial denial = denial(command, request, cache);
        if (denial != null) {
            server.statistics().of(command).reject();
            throw session.connection().deny(denial, isFromScript);
        }
    }

    /** Implements {@link ClientSession.Connection#denial}. */
    @Nullable
    AccessDenial denial(CommandRequest request, CacheSettings cache) {
        return denial(commands.of(request), request, cache);
    }

    private @Nullable AccessDenial denial(Command command, CommandRequest request, CacheSettings cache) {
        User user = session.user();
        return user == null ? null : CommandPermissions.denial(command, request, user, cache.name());
    }

    /**
     * Returns the reply to send. A retryable failure may become {@code MOVED}, and a read reply becomes an error if
     * there is no memory to buffer it. A blocking read has reserved that memory itself.
     */
    Reply finalReply(PendingCommand command, Reply reply) {
        if (reply instanceof Reply.Failed failed && failed.isRetryableElsewhere()) {
            return redirectIfAtFault(command, failed);
        }
        return command.isWrite() || command.isBlocking() ? reply : server.admit(reply);
    }

    /**
     * Replaces a failure with {@code MOVED} if the client is cluster-aware, and this node has a fault or the delay
     * suggests that it was paused or partitioned.
     */
    private Reply redirectIfAtFault(PendingCommand command, Reply.Failed failed) {
        ResolvedCommand resolved = command.resolved();
        boolean isAtFault = server.host().shouldShedClients()
                || server.pauseDetector().exceedsThreshold(session.nanoTime() - command.startNanos());
        if (!isAtFault
                || session.connection().isFireAndForget()
                || resolved == null
                || resolved.keyArguments().isEmpty()) {
            return failed;
        }
        String moved = routing.redirectAfterFailure(resolved.keyArguments().get(0));
        return moved == null ? failed : new Reply.Failed(moved);
    }
}
