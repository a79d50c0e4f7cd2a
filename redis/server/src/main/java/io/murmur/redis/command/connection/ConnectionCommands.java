package io.murmur.redis.command.connection;

import io.murmur.model.ring.Caches;
import io.murmur.protocol.Credentials;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.command.admin.InfoPage;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.security.Authenticator;
import io.murmur.security.Security;
import io.murmur.security.User;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Commands by which clients say who they are, and how they want to be spoken to. */
public final class ConnectionCommands implements CommandGroup {

    private final Caches caches;
    private final Databases databases;
    private final Supplier<Channels> channels;
    private final Supplier<Statistics> statistics;
    private final @Nullable Security security;

    /** @param security null where whoever comes may do anything */
    public ConnectionCommands(
            Caches caches,
            Databases databases,
            @Nullable Security security,
            Supplier<Channels> channels,
            Supplier<Statistics> statistics) {
        this.channels = channels;
        this.statistics = statistics;
        this.caches = caches;
        this.databases = databases;
        this.security = security;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.CONNECTION;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.plain("ping", -1, "1.0.0", "Answers PONG, or what it is given.", this::ping)
                        .with(Flag.FAST),
                Command.plain(
                                "echo",
                                2,
                                "1.0.0",
                                "Answers what it is given.",
                                call -> call.answer(
                                        new Reply.Bulk(call.request().word(1))))
                        .with(Flag.FAST),
                Command.plain("quit", -1, "1.0.0", "Closes the connection.", this::quit)
                        .with(Flag.FAST, Flag.NO_AUTH),
                Command.plain("reset", 1, "6.2.0", "Makes the connection as it was in the beginning.", this::reset)
                        .with(Flag.FAST, Flag.NO_AUTH),
                Command.plain(
                                "select",
                                2,
                                "1.0.0",
                                "Selects a database from 0 to 15, or a cache by its name.",
                                this::select)
                        .with(Flag.FAST),
                Command.plain("hello", -1, "6.0.0", "Chooses the protocol, and says who somebody is.", this::hello)
                        .with(Flag.FAST, Flag.NO_AUTH),
                Command.plain("auth", -2, "1.0.0", "Says who somebody is.", this::auth)
                        .with(Flag.FAST, Flag.NO_AUTH));
    }

    private void ping(CommandCall call) {
        CommandRequest request = call.request();
        if (call.session().protocol() == 2 && call.session().subscriptions().areAny() && request.size() <= 2) {
            // In the form of a message, which is all that such a client reads.
            Reply said = request.size() == 1 ? ServerWords.bulk("") : new Reply.Bulk(request.word(1));
            call.answer(new Reply.Items(List.of(ServerWords.bulk("pong"), said)));
            return;
        }
        switch (request.size()) {
            case 1 -> call.answer(new Reply.Simple("PONG"));
            case 2 -> call.answer(new Reply.Bulk(request.word(1)));
            default -> throw new CommandRefusal("ERR wrong number of arguments for 'ping' command");
        }
    }

    private void quit(CommandCall call) {
        call.session().line().closeBehindAnswers();
        call.answer(Reply.OK);
    }

    private void reset(CommandCall call) {
        channels.get().removeAll(call.session());
        call.session().reset();
        call.session().line().known(null);
        call.answer(new Reply.Simple("RESET"));
    }

    private void select(CommandCall call) {
        String name = call.request().text(1);
        ClientSession session = call.session();
        if (!call.isStaged() && !name.matches("-?\\d+")) {
            session.use(ServerWords.cache(name, caches));
        } else if (!Databases.isCurrent(call, call.request().integer(1))) {
            session.use(databases.get(session.cache(), call.request().integer(1)));
        }
        call.answer(Reply.OK);
    }

    // ---- HELLO and AUTH

    private void hello(CommandCall call) {
        CommandRequest request = call.request();
        int place = 1;
        int protocol = call.session().protocol();
        if (request.size() > 1) {
            long asked =
                    CommandRequest.integer(request.word(1), "ERR Protocol version is not an integer or out of range");
            if (asked != 2 && asked != 3) {
                throw new CommandRefusal("NOPROTO unsupported protocol version");
            }
            protocol = (int) asked;
            place = 2;
        }
        String user = null;
        String password = null;
        String name = null;
        while (place < request.size()) {
            int left = request.size() - place - 1;
            if (request.is(place, "auth") && left >= 2) {
                user = request.text(place + 1);
                password = request.text(place + 2);
                place += 3;
            } else if (request.is(place, "setname") && left >= 1) {
                name = ClientCommands.checkedName(request.text(place + 1), "Client names");
                place += 2;
            } else {
                throw new CommandRefusal("ERR Syntax error in HELLO option '" + request.clipped(place) + "'");
            }
        }
        int chosen = protocol;
        String called = name;
        Runnable then = () -> {
            ClientSession session = call.session();
            session.speak(chosen);
            if (called != null) {
                session.call(called);
            }
            call.answer(greeting(session));
        };
        if (user != null && password != null) {
            logIn(call, user, password, then);
        } else if (security != null && call.session().user() == null) {
            throw new CommandRefusal(SessionErrors.HELLO_NO_AUTH);
        } else {
            then.run();
        }
    }

    private static Reply greeting(ClientSession session) {
        return new Reply.Pairs(List.of(
                ServerWords.pair("server", ServerWords.bulk("redis")),
                ServerWords.pair("version", ServerWords.bulk(InfoPage.REDIS_VERSION)),
                ServerWords.pair("proto", Reply.number(session.protocol())),
                ServerWords.pair("id", Reply.number(session.id())),
                ServerWords.pair("mode", ServerWords.bulk("cluster")),
                ServerWords.pair("role", ServerWords.bulk("master")),
                ServerWords.pair("modules", Reply.NONE)));
    }

    private void auth(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw new CommandRefusal(CommandRefusal.SYNTAX);
        }
        Runnable then = () -> call.answer(Reply.OK);
        if (request.size() == 3) {
            logIn(call, request.text(1), request.text(2), then);
        } else if (security == null) {
            throw new CommandRefusal(SessionErrors.NO_PASSWORD);
        } else {
            check(call, new Credentials.Token(request.text(1)), user -> {
                call.session().line().known(user);
                then.run();
            });
        }
    }

    /** Where nobody is asked who they are, whoever they say they are is right. */
    private void logIn(CommandCall call, String said, String password, Runnable then) {
        Consumer<@Nullable User> known = user -> {
            ClientSession session = call.session();
            Login login = Login.of(said, session.levels(), caches);
            session.line().known(user);
            session.goBy(login.levels());
            if (login.cache() != null) {
                session.use(login.cache());
            }
            then.run();
        };
        if (security == null) {
            known.accept(null);
        } else {
            check(call, new Credentials.Password(Login.user(said), password), known);
        }
    }

    /** @param then may refuse */
    private void check(CommandCall call, Credentials shown, Consumer<? super User> then) {
        ClientSession session = call.session();
        String host = session.line().host();
        if (security == null) {
            throw new IllegalStateException("nobody to check it");
        }
        // The verdict comes at once, or on a thread that checks passwords.
        security.authenticator()
                .check(
                        shown,
                        host,
                        verdict -> session.loop().execute(() -> {
                            switch (verdict) {
                                case Authenticator.Verdict.Known known -> {
                                    try {
                                        then.accept(known.user());
                                    } catch (CommandRefusal e) {
                                        call.answer(e.reply());
                                    }
                                }
                                case Authenticator.Verdict.Refused refused -> {
                                    note(call, shown);
                                    call.refuse(refused.lasts() ? SessionErrors.WRONG_PASS : "ERR " + refused.reason());
                                }
                            }
                        }));
    }

    /** Adds to ACL LOG who was not let in; of a token no user is known. */
    private void note(CommandCall call, Credentials shown) {
        String user = shown instanceof Credentials.Password password ? password.user() : "";
        statistics.get().watch().aclLog().addLogin(call.request().name(), user, call.session());
    }
}
