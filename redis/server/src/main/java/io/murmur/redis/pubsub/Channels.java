package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.model.Database;
import io.murmur.redis.backend.PubSubBackend;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.security.Right;
import io.murmur.security.User;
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

    private final Map<Kind, Map<String, Set<ClientSession>>> listeners = new ConcurrentHashMap<>();
    private final Consumer<Publication> others;

    /** @param others has all other nodes hear of something */
    public Channels(Consumer<Publication> others) {
        this.others = others;
        for (Kind kind : Kind.values()) {
            listeners.put(kind, new ConcurrentHashMap<>());
        }
    }

    private Map<String, Set<ClientSession>> of(Kind kind) {
        return listeners.getOrDefault(kind, Map.of());
    }

    /** Has a connection listen. */
    public void add(ClientSession session, Kind kind, String name) {
        session.subscriptions().add(name, kind);
        of(kind).compute(name, (ignored, sessions) -> {
            Set<ClientSession> all = sessions == null ? ConcurrentHashMap.newKeySet() : sessions;
            all.add(session);
            return all;
        });
    }

    /** Has a connection listen no more. */
    public void remove(ClientSession session, Kind kind, String name) {
        session.subscriptions().remove(name, kind);
        of(kind).computeIfPresent(name, (ignored, sessions) -> {
            sessions.remove(session);
            return sessions.isEmpty() ? null : sessions;
        });
    }

    /** Has a connection listen to nothing more. */
    public void removeAll(ClientSession session) {
        for (Kind kind : Kind.values()) {
            List.copyOf(session.subscriptions().names(kind)).forEach(name -> remove(session, kind, name));
        }
    }

    /** Tells all who listen in the cluster, and returns how many do here, as in Redis Cluster. */
    public int publish(Publication message) {
        others.accept(message);
        return tell(message);
    }

    @Override
    public void received(Publication message) {
        tell(message);
    }

    @Override
    public void lost(String node) {
        Set<ClientSession> affected = new HashSet<>();
        listeners
                .values()
                .forEach(byName -> byName.forEach((name, sessions) -> {
                    if (!LOCAL_CHANNELS.contains(name)) {
                        affected.addAll(sessions);
                    }
                }));
        if (!affected.isEmpty()) {
            LOG.warn(
                    "disconnecting {} subscribers that may have missed messages from node {}; check that node and the network",
                    affected.size(),
                    node);
            affected.forEach(session -> session.loop().execute(session.line()::kill));
        }
    }

    /** Tells those who listen here, and returns how many there are: who listens in two ways counts twice. */
    private int tell(Publication message) {
        Set<ClientSession> all = new LinkedHashSet<>();
        int count = 0;
        Set<ClientSession> ofChannel = of(kind(message)).getOrDefault(text(message.channel()), Set.of());
        all.addAll(ofChannel);
        count += ofChannel.size();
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
                .forEach((loop, sessions) -> loop.execute(() -> sessions.forEach(session -> tell(session, message))));
        return count;
    }

    /** Brings a message to one connection, as often as it listens. On the connection's loop. */
    public static void tell(ClientSession session, Publication message) {
        if (!message.cache().isEmpty() && !mayReceive(session, message)) {
            return;
        }
        Subscriptions subscriptions = session.subscriptions();
        Reply channel = new Reply.Bulk(message.channel());
        Reply content = new Reply.Bulk(message.content());
        Kind kind = kind(message);
        if (subscriptions.names(kind).contains(text(message.channel()))) {
            session.line().push(new Reply.Push(List.of(Reply.bulk(kind.message()), channel, content)));
        }
        if (message.isSharded()) {
            return;
        }
        for (String pattern : subscriptions.names(Kind.PATTERN)) {
            if (matches(pattern, message)) {
                Reply name = new Reply.Bulk(pattern.getBytes(ISO_8859_1));
                session.line()
                        .push(new Reply.Push(List.of(Reply.bulk(Kind.PATTERN.message()), name, channel, content)));
            }
        }
    }

    private static boolean mayReceive(ClientSession session, Publication notification) {
        User user = session.user();
        return notification.cache().equals(Database.of(session.cache().name()).parent())
                && (user == null || user.may(Right.READ, notification.source()));
    }

    private static Kind kind(Publication message) {
        return message.isSharded() ? Kind.SHARDED : Kind.CHANNEL;
    }

    private static String text(byte[] name) {
        return new String(name, ISO_8859_1);
    }

    private static boolean matches(String pattern, Publication message) {
        return new Glob(pattern.getBytes(ISO_8859_1)).matches(message.channel());
    }

    /** Returns the names that anybody here listens to. */
    public Set<String> names(Kind kind) {
        return Set.copyOf(of(kind).keySet());
    }

    /** Returns how many connections of this node listen to a name. */
    public int count(Kind kind, String name) {
        return of(kind).getOrDefault(name, Set.of()).size();
    }
}
