package io.murmur.redis.command.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.model.Glob;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Implements the pub/sub commands: SUBSCRIBE, PUBLISH, PUBSUB and their variants. */
public final class PubSubCommands implements CommandGroup {

    private final Supplier<Channels> channels;
    private final Supplier<CompletableFuture<?>> capacity;

    /**
     * Creates the pub/sub commands.
     *
     * @param capacity returns a future that completes when publishers may continue
     */
    public PubSubCommands(Supplier<Channels> channels, Supplier<CompletableFuture<?>> capacity) {
        this.channels = channels;
        this.capacity = capacity;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                subscribeCommand("subscribe", "2.0.0", "Subscribes to channels.", Kind.CHANNEL),
                subscribeCommand("psubscribe", "2.0.0", "Subscribes to channel patterns.", Kind.PATTERN),
                subscribeCommand("ssubscribe", "7.0.0", "Subscribes to shard channels.", Kind.SHARDED),
                unsubscribeCommand("unsubscribe", "2.0.0", "Unsubscribes from channels.", Kind.CHANNEL),
                unsubscribeCommand("punsubscribe", "2.0.0", "Unsubscribes from channel patterns.", Kind.PATTERN),
                unsubscribeCommand("sunsubscribe", "7.0.0", "Unsubscribes from shard channels.", Kind.SHARDED),
                Command.keyless(
                                "publish",
                                3,
                                "2.0.0",
                                "Publishes a message to a channel.",
                                call -> publish(call, false))
                        .with(Flag.FAST),
                Command.keyless(
                                "spublish",
                                3,
                                "7.0.0",
                                "Publishes a message to a shard channel.",
                                call -> publish(call, true))
                        .with(Flag.FAST),
                Command.container(
                        "pubsub",
                        "2.8.0",
                        "Inspects the subscriptions on this node.",
                        Command.keyless(
                                "pubsub|channels",
                                -2,
                                "2.8.0",
                                "Lists channels with subscribers on this node.",
                                call -> names(call, Kind.CHANNEL)),
                        Command.keyless(
                                "pubsub|shardchannels",
                                -2,
                                "7.0.0",
                                "Lists shard channels with subscribers on this node.",
                                call -> names(call, Kind.SHARDED)),
                        Command.keyless(
                                "pubsub|numsub",
                                -2,
                                "2.8.0",
                                "Counts this node's subscribers per channel.",
                                call -> count(call, Kind.CHANNEL)),
                        Command.keyless(
                                "pubsub|shardnumsub",
                                -2,
                                "7.0.0",
                                "Counts this node's subscribers per shard channel.",
                                call -> count(call, Kind.SHARDED)),
                        Command.keyless(
                                "pubsub|numpat",
                                2,
                                "2.8.0",
                                "Counts the subscribed patterns on this node.",
                                call -> call.reply(Reply.number(
                                        channels.get().names(Kind.PATTERN).size())))));
    }

    private Command subscribeCommand(String name, String since, String summary, Kind kind) {
        return Command.keyless(name, -2, since, summary, call -> subscribe(call, kind))
                .with(Flag.NOSCRIPT);
    }

    private Command unsubscribeCommand(String name, String since, String summary, Kind kind) {
        return Command.keyless(name, -1, since, summary, call -> unsubscribe(call, kind))
                .with(Flag.NOSCRIPT);
    }

    private static String name(CommandRequest request, int index) {
        return new String(request.argument(index), ISO_8859_1);
    }

    private void subscribe(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        if (kind == Kind.PATTERN) {
            // Reject invalid patterns now, or the delivery of every message would fail.
            for (int index = 1; index < request.size(); index++) {
                CommandRequest.glob(request.argument(index));
            }
        }
        List<Reply> confirmations = new ArrayList<>();
        for (int index = 1; index < request.size(); index++) {
            channels.get().add(call.session(), kind, name(request, index));
            confirmations.add(confirmation(
                    kind.command(),
                    new Reply.Bulk(request.argument(index)),
                    call.session().subscriptions(),
                    kind));
        }
        call.reply(new Reply.Series(confirmations));
    }

    /** Unsubscribes from the named channels or patterns, or from all of them if none is named. */
    private void unsubscribe(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        Subscriptions subscriptions = call.session().subscriptions();
        List<String> names = new ArrayList<>();
        for (int index = 1; index < request.size(); index++) {
            names.add(name(request, index));
        }
        if (names.isEmpty()) {
            names.addAll(subscriptions.names(kind));
        }
        List<Reply> confirmations = new ArrayList<>();
        for (String name : names) {
            channels.get().remove(call.session(), kind, name);
            confirmations.add(
                    confirmation(request.name(), new Reply.Bulk(name.getBytes(ISO_8859_1)), subscriptions, kind));
        }
        if (confirmations.isEmpty()) {
            confirmations.add(confirmation(request.name(), Reply.NIL, subscriptions, kind));
        }
        call.reply(new Reply.Series(confirmations));
    }

    private static Reply confirmation(String command, Reply name, Subscriptions subscriptions, Kind kind) {
        return new Reply.Push(List.of(Reply.bulk(command), name, Reply.number(subscriptions.count(kind))));
    }

    /** Publishes a message. In a transaction or script, delivery is deferred until the commit. */
    private void publish(CommandCall call, boolean isSharded) {
        CommandRequest request = call.request();
        Publication message = new Publication(isSharded, request.argument(1), request.argument(2));
        if (message.isTooLong()) {
            throw new CommandException("ERR a channel name is limited to 1 MiB, and a message to 8 MiB");
        }
        if (call.isStaged()) {
            call.afterCommit(() -> {
                channels.get().publish(message);
                call.session().connection().pauseUntil(capacity.get());
            });
            call.reply(Reply.number(channels.get().count(isSharded ? Kind.SHARDED : Kind.CHANNEL, name(request, 1))));
        } else {
            Reply receivers = Reply.number(channels.get().publish(message));
            CompletableFuture<?> ready = capacity.get();
            if (ready.isDone()) {
                call.reply(receivers);
            } else {
                // Backpressure: a large message counts against the request memory limit until the reply is sent.
                ready.thenRunAsync(() -> call.reply(receivers), call.session().loop());
            }
        }
    }

    private void names(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        Glob pattern = request.size() > 2 ? CommandRequest.glob(request.argument(2)) : null;
        call.reply(new Reply.Array(channels.get().names(kind).stream()
                .map(name -> name.getBytes(ISO_8859_1))
                .filter(name -> (pattern == null || pattern.matches(name)) && mayUse(call, name))
                .map(Reply.Bulk::new)
                .toList()));
    }

    private static boolean mayUse(CommandCall call, byte[] channel) {
        User user = call.session().user();
        return user == null || user.channels().allowsChannel(channel);
    }

    private void count(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        List<Reply> counts = new ArrayList<>();
        for (int index = 2; index < request.size(); index++) {
            counts.add(new Reply.Bulk(request.argument(index)));
            boolean isVisible = mayUse(call, request.argument(index));
            counts.add(Reply.number(isVisible ? channels.get().count(kind, name(request, index)) : 0));
        }
        call.reply(new Reply.Array(counts));
    }
}
