package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Channels that clients of this node listen to. What is published on any node is brought to all of them, once, unless a connection breaks on the way. Names are bytes, each a
 * character of a string. From any thread.
 */
public final class Channels {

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

    /** Tells those who listen here, and returns how many there are: who listens in two ways counts twice. */
    public int tell(Publication message) {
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
        all.forEach(session -> session.loop().execute(() -> tell(session, message)));
        return count;
    }

    /** Brings a message to one connection, as often as it listens. On the connection's loop. */
    public static void tell(ClientSession session, Publication message) {
        if (!message.cache().isEmpty()
                && !message.cache().equals(session.cache().name())) {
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
