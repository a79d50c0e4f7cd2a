package io.murmur.redis.command.connection;

import static io.murmur.redis.resp.CommandException.check;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.ImmutableMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import io.murmur.model.Glob;
import io.murmur.peer.Publication;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.StagingArea;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Implements the pub/sub commands: SUBSCRIBE, PUBLISH, PUBSUB and their variants. They count the subscribers of all
 * nodes, except on the cluster-mode port, whose clients add up the nodes themselves.
 */
public final class PubSubCommands implements CommandGroup {

    private static final String TOO_LONG = "ERR a channel name is limited to 1 MiB, and a message to 8 MiB";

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
    public void register(CommandHandlers handlers) {
        handlers.add("subscribe", call -> subscribe(call, Kind.CHANNEL));
        handlers.add("psubscribe", call -> subscribe(call, Kind.PATTERN));
        handlers.add("ssubscribe", call -> subscribe(call, Kind.SHARDED));
        handlers.add("unsubscribe", call -> unsubscribe(call, Kind.CHANNEL));
        handlers.add("punsubscribe", call -> unsubscribe(call, Kind.PATTERN));
        handlers.add("sunsubscribe", call -> unsubscribe(call, Kind.SHARDED));
        handlers.add("publish", call -> publish(call, false));
        handlers.add("spublish", call -> publish(call, true));
        handlers.add("pubsub|channels", call -> names(call, Kind.CHANNEL));
        handlers.add("pubsub|shardchannels", call -> names(call, Kind.SHARDED));
        handlers.add("pubsub|numsub", call -> count(call, Kind.CHANNEL));
        handlers.add("pubsub|shardnumsub", call -> count(call, Kind.SHARDED));
        handlers.add(
                "pubsub|numpat",
                call -> call.reply(Reply.number(subscribed(call, Kind.PATTERN).size())));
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
        Subscriptions subscriptions = call.session().subscriptions();
        int existing = subscriptions.names(kind).size();
        List<Reply> confirmations = new ArrayList<>();
        try {
            for (int index = 1; index < request.size(); index++) {
                check(request.argument(index).length <= TopicMessage.MAX_CHANNEL_BYTES, TOO_LONG);
                channels.get().add(call.session(), kind, name(request, index));
                confirmations.add(
                        confirmation(kind.command(), new Reply.Bulk(request.argument(index)), subscriptions, kind));
            }
        } catch (CommandException e) {
            // The client gets no confirmation, so none of the command's subscriptions may remain.
            subscriptions.names(kind).stream()
                    .skip(existing)
                    .toList()
                    .forEach(name -> channels.get().remove(call.session(), kind, name));
            throw e;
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
        check(!message.isTooLong(), TOO_LONG);
        int remote = isClusterClient(call) ? 0 : channels.get().countRemote(message);
        StagingArea staged = call.stagingArea();
        if (staged != null) {
            staged.publish(message);
            staged.afterCommit(() -> call.session().connection().pauseUntil(capacity.get()));
            call.reply(
                    Reply.number(remote + channels.get().subscribersOf(message).size()));
        } else {
            Reply receivers = Reply.number(remote + channels.get().publish(message));
            CompletableFuture<?> ready = capacity.get();
            if (ready.isDone()) {
                call.reply(receivers);
            } else {
                // Backpressure: a large message counts against the request memory limit until the reply is sent.
                ready.thenRunAsync(() -> call.reply(receivers), call.session().loop());
            }
        }
    }

    private static boolean isClusterClient(CommandCall call) {
        return call.session().connection().mode().isCluster();
    }

    private Multiset<String> remote(CommandCall call, Kind kind) {
        return isClusterClient(call) ? ImmutableMultiset.of() : channels.get().remote(kind);
    }

    private Set<String> subscribed(CommandCall call, Kind kind) {
        return Sets.union(channels.get().names(kind), remote(call, kind).elementSet());
    }

    private void names(CommandCall call, Kind kind) {
        CommandRequest request = call.request();
        Glob pattern = request.size() > 2 ? CommandRequest.glob(request.argument(2)) : null;
        call.reply(new Reply.Array(subscribed(call, kind).stream()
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
            String name = name(request, index);
            counts.add(Reply.number(
                    isVisible
                            ? channels.get().count(kind, name)
                                    + remote(call, kind).count(name)
                            : 0));
        }
        call.reply(new Reply.Array(counts));
    }
}
