package io.murmur.redis.command.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** SUBSCRIBE, PUBLISH, PUBSUB and the like: what clients tell each other on channels, and who listens. */
public final class SubscribeCommands implements CommandGroup {

    private final Supplier<Channels> channels;
    private final Supplier<CompletableFuture<?>> capacity;

    /** @param capacity returns a future that completes when publishers may continue */
    public SubscribeCommands(Supplier<Channels> channels, Supplier<CompletableFuture<?>> capacity) {
        this.channels = channels;
        this.capacity = capacity;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.CHANNEL;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                adding("subscribe", "2.0.0", "Listens to channels.", Kind.CHANNEL),
                adding("psubscribe", "2.0.0", "Listens to channels that match a pattern.", Kind.PATTERN),
                adding("ssubscribe", "7.0.0", "Listens to channels of SPUBLISH.", Kind.SHARDED),
                removing("unsubscribe", "2.0.0", "Listens to channels no more.", Kind.CHANNEL),
                removing("punsubscribe", "2.0.0", "Listens to patterns no more.", Kind.PATTERN),
                removing("sunsubscribe", "7.0.0", "Listens to channels of SPUBLISH no more.", Kind.SHARDED),
                Command.plain("publish", 3, "2.0.0", "Tells all who listen to a channel.", call -> publish(call, false))
                        .with(Flag.FAST),
                Command.plain(
                                "spublish",
                                3,
                                "7.0.0",
                                "Tells all who listen to a channel by SSUBSCRIBE.",
                                call -> publish(call, true))
                        .with(Flag.FAST),
                Command.holding(
                        "pubsub",
                        "2.8.0",
                        "Tells who listens at this node.",
                        List.of(
                                Command.plain(
                                        "pubsub|channels",
                                        -2,
                                        "2.8.0",
                                        "Which channels anybody listens to.",
                                        call -> names(call, Kind.CHANNEL)),
                                Command.plain(
                                        "pubsub|shardchannels",
                                        -2,
                                        "7.0.0",
                                        "Which channels of SPUBLISH anybody listens to.",
                                        call -> names(call, Kind.SHARDED)),
                                Command.plain(
                                        "pubsub|numsub",
                                        -2,
                                        "2.8.0",
                                        "How many listen to channels.",
                                        call -> count(call, Kind.CHANNEL)),
                                Command.plain(
                                        "pubsub|shardnumsub",
                                        -2,
                                        "7.0.0",
                                        "How many listen to channels of SPUBLISH.",
                                        call -> count(call, Kind.SHARDED)),
                                Command.plain(
                                        "pubsub|numpat",
                                        2,
                                        "2.8.0",
                                        "How many patterns there are.",
                                        call -> call.answer(Reply.number(channels.get()
                                                .names(Kind.PATTERN)
                                                .size()))))));
    }

    private Command adding(String name, String since, String summary, Kind kind) {
        return Command.plain(name, -2, since, summary, call -> add(call, kind)).with(Flag.NOSCRIPT);
    }

    private Command removing(String name, String since, String summary, Kind kind) {
        return Command.plain(name, -1, since, summary, call -> remove(call, kind))
                .with(Flag.NOSCRIPT);
    }

    private static String name(CommandRequest request, int place) {
        return new String(request.word(place), ISO_8859_1);
    }

    private void add(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        List<Reply> told = new ArrayList<>();
        for (int place = 1; place < request.size(); place++) {
            channels.get().add(call.session(), kind, name(request, place));
            told.add(told(
                    kind.command(),
                    new Reply.Bulk(request.word(place)),
                    call.session().subscriptions(),
                    kind));
        }
        call.answer(new Reply.Series(told));
    }

    /** Without names all of them. */
    private void remove(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        Subscriptions subscriptions = call.session().subscriptions();
        List<String> names = new ArrayList<>();
        for (int place = 1; place < request.size(); place++) {
            names.add(name(request, place));
        }
        if (names.isEmpty()) {
            names.addAll(subscriptions.names(kind));
        }
        List<Reply> told = new ArrayList<>();
        for (String name : names) {
            channels.get().remove(call.session(), kind, name);
            told.add(told(request.name(), new Reply.Bulk(name.getBytes(ISO_8859_1)), subscriptions, kind));
        }
        if (told.isEmpty()) {
            told.add(told(request.name(), Reply.NIL, subscriptions, kind));
        }
        call.answer(new Reply.Series(told));
    }

    private static Reply told(String command, Reply name, Subscriptions subscriptions, Kind kind) {
        return new Reply.Push(List.of(ServerWords.bulk(command), name, Reply.number(subscriptions.count(kind))));
    }

    /** What a transaction or a script publishes is told once that has taken effect. */
    private void publish(CommandCall call, boolean isSharded) {
        CommandRequest request = call.request();
        Publication message = new Publication(isSharded, request.word(1), request.word(2));
        if (message.isTooLong()) {
            throw new CommandRefusal("ERR a channel name is limited to 1 MiB, and a message to 8 MiB");
        }
        if (call.isStaged()) {
            call.afterwards(() -> {
                channels.get().publish(message);
                call.session().line().pauseUntil(capacity.get());
            });
            call.answer(Reply.number(channels.get().count(isSharded ? Kind.SHARDED : Kind.CHANNEL, name(request, 1))));
        } else {
            Reply receivers = Reply.number(channels.get().publish(message));
            CompletableFuture<?> ready = capacity.get();
            if (ready.isDone()) {
                call.answer(receivers);
            } else {
                // Until it is answered, a long message counts against the budget for long requests.
                ready.thenRunAsync(() -> call.answer(receivers), call.session().loop());
            }
        }
    }

    private void names(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        Glob pattern = request.size() > 2 ? new Glob(request.word(2)) : null;
        call.answer(new Reply.Items(channels.get().names(kind).stream()
                .map(name -> name.getBytes(ISO_8859_1))
                .filter(name -> pattern == null || pattern.matches(name))
                .map(Reply.Bulk::new)
                .toList()));
    }

    private void count(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        List<Reply> counts = new ArrayList<>();
        for (int place = 2; place < request.size(); place++) {
            counts.add(new Reply.Bulk(request.word(place)));
            counts.add(Reply.number(channels.get().count(kind, name(request, place))));
        }
        call.answer(new Reply.Items(counts));
    }
}
