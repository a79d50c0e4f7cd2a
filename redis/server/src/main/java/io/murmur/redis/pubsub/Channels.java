package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.model.Database;
import io.murmur.model.Slots;
import io.murmur.redis.backend.PubSubBackend;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the subscriptions of this node's clients, and delivers messages to them. A subscriber that may have missed a
 * message is disconnected. Channel names are byte strings, held as ISO-8859-1. Thread-safe.
 */
public final class Channels implements PubSubBackend.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Channels.class);

    /** The channels of Sentinel and of CLIENT TRACKING, whose messages this node produces itself. */
    private static final Set<String> LOCAL_CHANNELS = Set.of("+sdown", "+switch-master", "__redis__:invalidate");

    private final Map<Kind, Map<String, Set<ClientSession>>> subscribers = new ConcurrentHashMap<>();
    private final Consumer<Publication> broadcaster;

    /**
     * Creates an empty registry.
     *
     * @param broadcaster sends a message to all other nodes
     */
    public Channels(Consumer<Publication> broadcaster) {
        this.broadcaster = broadcaster;
        for (Kind kind : Kind.values()) {
            subscribers.put(kind, new ConcurrentHashMap<>());
        }
    }

    private Map<String, Set<ClientSession>> of(Kind kind) {
        return subscribers.getOrDefault(kind, Map.of());
    }

    /** Subscribes a connection to a channel or pattern. */
    public void add(ClientSession session, Kind kind, String name) {
        session.subscriptions().add(name, kind);
        of(kind).compute(name, (ignored, sessions) -> {
            Set<ClientSession> all = sessions == null ? ConcurrentHashMap.newKeySet() : sessions;
            all.add(session);
            return all;
        });
    }

    /** Unsubscribes a connection from a channel or pattern. */
    public void remove(ClientSession session, Kind kind, String name) {
        session.subscriptions().remove(name, kind);
        of(kind).computeIfPresent(name, (ignored, sessions) -> {
            sessions.remove(session);
            return sessions.isEmpty() ? null : sessions;
        });
    }

    /** Removes all subscriptions of a connection. */
    public void removeAll(ClientSession session) {
        for (Kind kind : Kind.values()) {
            List.copyOf(session.subscriptions().names(kind)).forEach(name -> remove(session, kind, name));
        }
    }

    /**
     * Publishes a message to the whole cluster. Returns the number of receivers on this node only, as Redis Cluster
     * does.
     */
    public int publish(Publication message) {
        broadcaster.accept(message);
        return deliver(message);
    }

    @Override
    public void received(Publication message) {
        deliver(message);
    }

    @Override
    public void lost(String node) {
        Set<ClientSession> affected = new HashSet<>();
        subscribers
                .values()
                .forEach(byName -> byName.forEach((name, sessions) -> {
                    if (!LOCAL_CHANNELS.contains(name)) {
                        affected.addAll(sessions);
                    }
                }));
        if (!affected.isEmpty()) {
            LOG.warn(
                    "disconnecting {} subscribers that may have missed messages"
                            + " from node {}; check that node and the network",
                    affected.size(),
                    node);
            affected.forEach(session -> session.loop().execute(session.connection()::kill));
        }
    }

    /** Delivers a message to the local subscribers, and returns the number of matching subscriptions. */
    private int deliver(Publication message) {
        Set<ClientSession> all = new LinkedHashSet<>();
        int count = 0;
        Set<ClientSession> channelSubscribers = of(kind(message)).getOrDefault(text(message.channel()), Set.of());
        all.addAll(channelSubscribers);
        count += channelSubscribers.size();
        if (!message.isSharded()) {
            for (Map.Entry<String, Set<ClientSession>> pattern :
                    of(Kind.PATTERN).entrySet()) {
                if (matches(pattern.getKey(), message)) {
                    all.addAll(pattern.getValue());
                    count += pattern.getValue().size();
                }
            }
        }
        all.stream()
                .collect(Collectors.groupingBy(ClientSession::loop))
                .forEach(
                        (loop, sessions) -> loop.execute(() -> sessions.forEach(session -> deliver(session, message))));
        return count;
    }

    /** Delivers a message to a connection, once per matching subscription. Call it on the connection's event loop. */
    public static void deliver(ClientSession session, Publication message) {
        if (!message.cache().isEmpty() && !mayReceive(session, message)) {
            return;
        }
        Subscriptions subscriptions = session.subscriptions();
        Reply channel = new Reply.Bulk(message.channel());
        Reply content = new Reply.Bulk(message.content());
        Kind kind = kind(message);
        if (subscriptions.names(kind).contains(text(message.channel()))) {
            session.connection().push(new Reply.Push(List.of(Reply.bulk(kind.message()), channel, content)));
        }
        if (message.isSharded()) {
            return;
        }
        for (String pattern : subscriptions.names(Kind.PATTERN)) {
            if (matches(pattern, message)) {
                Reply name = new Reply.Bulk(pattern.getBytes(ISO_8859_1));
                session.connection()
                        .push(new Reply.Push(List.of(Reply.bulk(Kind.PATTERN.message()), name, channel, content)));
            }
        }
    }

    private static boolean mayReceive(ClientSession session, Publication notification) {
        User user = session.user();
        BitSet slots = session.connection().masterSlots();
        // Cluster clients subscribe on every master, and expect each notification from one of them.
        return (slots == null || slots.get(Slots.of(KeyspaceNotifier.keyOf(notification))))
                && notification
                        .cache()
                        .equals(Database.of(session.cache().name()).parent())
                && (user == null || user.hasPermission(Permission.READ, notification.source()));
    }

    private static Kind kind(Publication message) {
        return message.isSharded() ? Kind.SHARDED : Kind.CHANNEL;
    }

    private static String text(byte[] name) {
        return new String(name, ISO_8859_1);
    }

    private static boolean matches(String pattern, Publication message) {
        return CommandRequest.glob(pattern.getBytes(ISO_8859_1)).matches(message.channel());
    }

    /** Returns the channels or patterns that have subscribers on this node. */
    public Set<String> names(Kind kind) {
        return Set.copyOf(of(kind).keySet());
    }

    /** Returns the number of local subscribers of a channel or pattern. */
    public int count(Kind kind, String name) {
        return of(kind).getOrDefault(name, Set.of()).size();
    }
}
