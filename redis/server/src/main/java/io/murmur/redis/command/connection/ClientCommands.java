package io.murmur.redis.command.connection;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientInfo;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import java.util.Collection;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Implements CLIENT, which inspects and manages client connections. */
public final class ClientCommands implements CommandGroup {

    private static final Set<String> TYPES = Set.of("normal", "master", "replica", "slave", "pubsub");

    /** Maximum length of a client or library name. Limits per-connection memory and the size of CLIENT LIST. */
    private static final int MAX_NAME_LENGTH = 256;

    private static final String BAD_ID = "ERR client-id should be greater than 0";

    private final Supplier<Clients> clients;

    /** Creates the commands. The supplier is not called until a command runs. */
    public ClientCommands(Supplier<Clients> clients) {
        this.clients = clients;
    }

    @Override
    public void register(CommandHandlers handlers) {
        new TrackingCommands(clients).register(handlers);
        handlers.add("client|id", call -> call.reply(Reply.number(call.session().id())));
        handlers.add("client|getname", this::getName);
        handlers.add("client|setname", this::setName);
        handlers.add("client|setinfo", this::setInfo);
        handlers.add("client|info", this::info);
        handlers.add("client|list", this::list);
        handlers.add("client|kill", this::kill);
        handlers.add("client|reply", this::reply);
        handlers.add("client|no-evict", call -> onOrOff(call, call.session()::setNoEvict));
        handlers.add("client|no-touch", call -> onOrOff(call, call.session()::setNoTouch));
        handlers.add("client|pause", CommandSupport.unsupported("one client cannot pause others"));
        handlers.add("client|unpause", call -> call.reply(Reply.OK));
        handlers.add("client|unblock", this::unblock);
        handlers.add("client|capa", call -> call.reply(Reply.OK));
    }

    /** Validates a name's length and characters. As in Redis, only printable ASCII without spaces is allowed. */
    static String checkedName(String name, String label) {
        if (!name.chars().allMatch(c -> c >= '!' && c <= '~')) {
            throw new CommandException("ERR " + label + " cannot contain spaces, newlines or special characters.");
        }
        if (name.length() > MAX_NAME_LENGTH) {
            throw new CommandException("ERR " + label + " cannot be longer than " + MAX_NAME_LENGTH + " characters.");
        }
        return name;
    }

    private void getName(CommandCall call) {
        String name = call.session().name();
        call.reply(name.isEmpty() ? Reply.NIL : Reply.bulk(name));
    }

    private void setName(CommandCall call) {
        call.session().setName(checkedName(call.request().text(2), "Client names"));
        call.reply(Reply.OK);
    }

    private void setInfo(CommandCall call) {
        CommandRequest request = call.request();
        String value = request.text(3);
        if (request.is(2, "lib-name")) {
            call.session().clientLibrary(checkedName(value, "lib-name"));
        } else if (request.is(2, "lib-ver")) {
            call.session().clientLibraryVersion(checkedName(value, "lib-ver"));
        } else {
            throw new CommandException("ERR Unrecognized option '" + request.truncated(2) + "'");
        }
        call.reply(Reply.OK);
    }

    private void info(CommandCall call) {
        call.reply(new Reply.Verbatim(call.session().connection().info().text() + "\n"));
    }

    private static void onOrOff(CommandCall call, Consumer<Boolean> callback) {
        CommandRequest request = call.request();
        if (!request.is(2, "on") && !request.is(2, "off")) {
            throw CommandException.syntax();
        }
        callback.accept(request.is(2, "on"));
        call.reply(Reply.OK);
    }

    /** Handles CLIENT REPLY. The OFF and SKIP commands themselves get no reply. */
    private void reply(CommandCall call) {
        ClientSession session = call.session();
        CommandRequest request = call.request();
        if (request.is(2, "on")) {
            session.setReplyMode(ClientSession.ReplyMode.ALL);
            call.reply(Reply.OK);
        } else if (request.is(2, "off")) {
            session.setReplyMode(ClientSession.ReplyMode.NONE);
            call.reply(Reply.NO_REPLY);
        } else if (request.is(2, "skip")) {
            session.skipNextReply();
            call.reply(Reply.NO_REPLY);
        } else {
            throw CommandException.syntax();
        }
    }

    // ---- all connections

    private void list(CommandCall call) {
        CommandRequest request = call.request();
        Predicate<ClientInfo> matcher = client -> true;
        if (request.size() == 4 && request.is(2, "type")) {
            matcher = ofType(request.text(3));
        } else if (request.size() > 3 && request.is(2, "id")) {
            Set<Long> ids = new HashSet<>();
            for (int index = 3; index < request.size(); index++) {
                ids.add(CommandRequest.integer(request.argument(index), "ERR Invalid client ID"));
            }
            matcher = client -> ids.contains(client.id());
        } else if (request.size() > 2) {
            throw CommandException.syntax();
        }
        Predicate<ClientInfo> filter = matcher;
        CommandSupport.onResult(
                clients.get().list(),
                call,
                clientInfos -> call.reply(new Reply.Verbatim(clientInfos.stream()
                        .filter(filter)
                        .map(client -> client.text() + "\n")
                        .collect(Collectors.joining()))));
    }

    private static Predicate<ClientInfo> ofType(String type) {
        if (!TYPES.contains(type.toLowerCase(Locale.ROOT))) {
            throw new CommandException("ERR Unknown client type '" + type + "'");
        }
        return client -> type.equalsIgnoreCase(client.isSubscriber() ? "pubsub" : "normal");
    }

    private void kill(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 3) {
            String address = request.text(2);
            killAll(
                    call,
                    client -> client.address().equals(address),
                    false,
                    killed -> call.reply(killed > 0 ? Reply.OK : new Reply.Failed("ERR No such client")));
            return;
        }
        checkSyntax(request.size() % 2 == 0);
        Predicate<ClientInfo> matcher = client -> true;
        boolean skipsMe = true;
        for (int index = 2; index < request.size(); index += 2) {
            String value = request.text(index + 1);
            if (request.is(index, "id")) {
                long id = positive(request.argument(index + 1), BAD_ID, BAD_ID);
                matcher = matcher.and(client -> client.id() == id);
            } else if (request.is(index, "addr")) {
                matcher = matcher.and(client -> client.address().equals(value));
            } else if (request.is(index, "laddr")) {
                matcher = matcher.and(client -> client.localAddress().equals(value));
            } else if (request.is(index, "maxage")) {
                long seconds = positive(
                        request.argument(index + 1),
                        "ERR maxage is not an integer or out of range",
                        "ERR maxage should be greater than 0");
                matcher = matcher.and(client -> client.ageSeconds() >= seconds);
            } else if (request.is(index, "user")) {
                if (!clients.get().isUser(value)) {
                    throw new CommandException("ERR No such user '" + value + "'");
                }
                matcher = matcher.and(client -> client.user().equals(value));
            } else if (request.is(index, "type")) {
                matcher = matcher.and(ofType(value));
            } else if (request.is(index, "skipme") && (request.is(index + 1, "yes") || request.is(index + 1, "no"))) {
                skipsMe = request.is(index + 1, "yes");
            } else {
                throw CommandException.syntax();
            }
        }
        killAll(call, matcher, skipsMe, killed -> call.reply(Reply.number(killed)));
    }

    private static long positive(byte[] word, String noInteger, String tooSmall) {
        long number = CommandRequest.integer(word, noInteger);
        check(number > 0, tooSmall);
        return number;
    }

    private void unblock(CommandCall call) {
        CommandRequest request = call.request();
        long id = CommandRequest.integer(request.argument(2), "ERR value is not an integer or out of range");
        boolean isError = request.size() == 4 && request.is(3, "error");
        if (request.size() > 4 || (request.size() == 4 && !isError && !request.is(3, "timeout"))) {
            throw new CommandException("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        ClientSession target = clients.get().session(id);
        if (target == null) {
            call.reply(Reply.ZERO);
            return;
        }
        Supplier<Reply> unblock = () -> {
            boolean isBlocked = target.isBlocked() && target.connection().isOpen();
            target.unblock(isError);
            return isBlocked ? Reply.ONE : Reply.ZERO;
        };
        CommandSupport.onResult(CompletableFuture.supplyAsync(unblock, target.loop()), call, call::reply);
    }

    /** Closes the matching connections. The caller's connection is closed only after its reply is sent. */
    private void killAll(CommandCall call, Predicate<ClientInfo> matcher, boolean skipsMe, Consumer<Integer> callback) {
        Clients all = clients.get();
        ClientSession session = call.session();
        CommandSupport.onResult(all.list(), call, (Collection<ClientInfo> clientInfos) -> {
            int killed = 0;
            for (ClientInfo client : clientInfos) {
                if (!matcher.test(client)) {
                    continue;
                }
                if (client.id() != session.id()) {
                    killed += all.kill(client.id()) ? 1 : 0;
                } else if (!skipsMe) {
                    killed++;
                    session.connection().closeAfterReplies();
                }
            }
            callback.accept(killed);
        });
    }
}
