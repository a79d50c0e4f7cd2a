package io.murmur.redis.monitor;

import io.murmur.protocol.WireCredentials;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.security.User;
import io.murmur.security.Users;
import io.murmur.security.audit.AclLog;
import io.murmur.security.audit.Actor;
import io.murmur.security.audit.AuditEvent;
import io.murmur.security.audit.AuditLog;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Records the logins, denials and administrative commands of Redis clients in the audit log. Thread-safe. */
public final class CommandAudit {

    private static final int MAX_ARGUMENTS = 32;

    /** Limits the tasks that a script can put on an event loop by calling a denied command again and again. */
    static final int MAX_QUEUED_DENIALS = 64;

    private final AuditLog log;
    private final Semaphore queuedDenials = new Semaphore(MAX_QUEUED_DENIALS);

    public CommandAudit(AuditLog log) {
        this.log = log;
    }

    /** Returns the client of a session, with its current user. */
    private static Actor actor(ClientSession session) {
        return Actor.of(
                Actor.Protocol.REDIS, session.user(), session.connection().host());
    }

    /** Records that a session has presented the credentials of a user. */
    public void recordLogin(ClientSession session, User user) {
        log.record(Actor.of(Actor.Protocol.REDIS, user, session.connection().host())
                .loggedIn());
    }

    /** Records that a client was rejected or disconnected, for a reason other than a failed login. */
    public void recordRejection(ClientSession session, String reason) {
        log.record(actor(session).rejected(reason));
    }

    /** Records a failed {@code AUTH} or {@code HELLO}. Call it on the session's event loop. */
    public void recordFailedLogin(CommandCall call, WireCredentials credentials, Users users, String reason) {
        ClientSession.Connection connection = call.session().connection();
        log.record(
                Actor.claiming(Actor.Protocol.REDIS, credentials, users, connection.host())
                        .failedLogin(reason),
                new AclLog.Details(
                        "auth",
                        "toplevel",
                        call.request().name().toUpperCase(Locale.ROOT),
                        credentials instanceof WireCredentials.Password password ? password.user() : "",
                        connection.info().text()));
    }

    /** Records a command that lacks a permission. */
    public void recordDenial(ClientSession session, AccessDenial denial, boolean isFromScript) {
        String context = isFromScript ? "lua" : session.transaction().isOpen() ? "multi" : "toplevel";
        AuditEvent event =
                actor(session).denied(denial.command(), denial.cache(), denial.target(), denial.explanation());
        String object = denial.reason().text().equals("command") ? denial.command() : event.target();
        Consumer<String> record = client -> log.record(
                event,
                new AclLog.Details(
                        denial.reason().text(), context, object, event.actor().user(), client));
        if (session.loop().inEventLoop()) {
            record.accept(session.connection().info().text());
        } else if (queuedDenials.tryAcquire()) {
            // Scripts run on other threads, but connection state may only be read on its event loop.
            session.loop().execute(() -> {
                queuedDenials.release();
                record.accept(session.connection().info().text());
            });
        } else {
            record.accept("addr=" + event.actor().address() + " protocol=redis");
        }
    }

    /**
     * Returns a command whose executions are recorded if they are administrative. This includes executions in
     * transactions and scripts, and costs other commands nothing.
     */
    public Command audited(Command command) {
        return command.has(Command.Flag.ADMIN) || command.has(Command.Flag.AUDITED)
                ? command.withHandler(call -> run(command, call))
                : command;
    }

    private void run(Command command, CommandCall call) {
        Actor actor = actor(call.session());
        CommandCall recorded = call.child(reply -> {
            AuditEvent event = actor.completed(
                    type(command, call.request()),
                    command.name(),
                    call.cache().name(),
                    target(command, call.request(), reply),
                    reply instanceof Reply.Failed failed ? failed.text().split(" ", 2)[0] : null);
            // A script may run several times before it commits.
            call.afterCommit(() -> log.record(event));
            call.reply(reply);
        });
        if (!call.isStaged()) {
            recorded.run(command.handler());
            return;
        }
        // Other exceptions must reach the transaction, which uses them to run the script again.
        try {
            command.handler().run(recorded);
        } catch (CommandException e) {
            recorded.reply(e.reply());
        }
    }

    private static AuditEvent.Type type(Command command, CommandRequest request) {
        boolean isInspection = command.name().equals("acl|log")
                ? request.size() < 3 || !request.is(2, "reset")
                : command.has(Command.Flag.INSPECTION);
        return isInspection ? AuditEvent.Type.INSPECTION : AuditEvent.Type.ADMIN;
    }

    /** Returns the arguments that cannot be secrets, cache values or code. */
    private static String target(Command command, CommandRequest request, Reply reply) {
        if (command.name().equals("function|load") || command.name().equals("function|restore")) {
            return reply instanceof Reply.Bulk library ? text(library.bytes()) : "";
        }
        // The first argument names a user, setting or library. Later ones are known only if the command accepts them.
        boolean areAllKnown =
                !(reply instanceof Reply.Failed) && !command.name().equals("acl|dryrun");
        List<byte[]> arguments = RedactedArguments.of(command, request);
        return arguments.stream()
                .skip(command.name().contains("|") ? 2 : 1)
                .limit(areAllKnown ? MAX_ARGUMENTS : 1)
                .map(CommandAudit::text)
                .collect(Collectors.joining(" "));
    }

    private static String text(byte[] bytes) {
        return new String(bytes, 0, Math.min(bytes.length, AuditEvent.MAX_TEXT_LENGTH), StandardCharsets.UTF_8);
    }
}
