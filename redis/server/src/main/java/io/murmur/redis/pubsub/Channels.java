package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.Multiset;
import io.murmur.model.Database;
import io.murmur.model.MessageStamps;
import io.murmur.model.Slots;
import io.murmur.model.ring.Caches;
import io.murmur.peer.Publication;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.pubsub.PublisherSequences;
import io.murmur.redis.backend.PubSubBackend;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.Subscriptions;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the subscriptions of this node's Redis and Java clients, and delivers messages to them. A Redis subscriber
 * that may have missed a message is disconnected. Channel names are byte strings, held as ISO-8859-1.
 * Thread-safe.
 */
public final class Channels implements PubSubBackend.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Channels.class);

    private final Map<Kind, Map<String, Set<Subscriber>>> subscribers = new ConcurrentHashMap<>();
    private final Consumer<Publication> broadcaster;
    private final SubscriberCounts counts;

    /** Locked until a message has been passed to the event loops, so that they get a publisher's messages in order. */
    private final PublisherSequences publishers = new PublisherSequences();

    /** Like {@link #publishers}, for keyspace notifications. Each written key takes an entry, and would displace those. */
    private final PublisherSequences writes = new PublisherSequences();

    private final MessageOrder order = new MessageOrder(this::deliver);

    private final AtomicLong lastStamp = new AtomicLong();

    /** Receives the messages of its subscriptions. All methods but {@link #loop} are called on that event loop. */
    public interface Subscriber {

        Executor loop();

        /** Delivers a message. It is called once, even if several subscriptions match. */
        void deliver(Publication message);

        /** Reports that messages were lost, or that a node that has published messages has failed. */
        void onLoss();

        /** Reports that a message for this subscriber was dropped, because a later one had overtaken it. */
        default void onDropped(Publication message) {
            onLoss();
        }

        /** Reports that a loss cannot be ruled out. It is too unlikely to justify closing a connection. */
        default void onPossibleLoss() {}
    }

    private record RedisSubscriber(ClientSession session) implements Subscriber {

        @Override
        public Executor loop() {
            return session.loop();
        }

        @Override
        public void deliver(Publication message) {
            Channels.deliver(session, message);
        }

        @Override
        public void onLoss() {
            session.connection().kill();
        }

        /** Uses no identity hash, so that the order of deliveries is the same in each run of the simulator. */
        @Override
        public int hashCode() {
            return Long.hashCode(session.id());
        }
    }

    /** Creates an empty registry that does not count the subscribers of other nodes. */
    public Channels(Consumer<Publication> broadcaster) {
        this(broadcaster, new SubscriberCounts(Set::of, (node, message) -> {}, 0, MemoryQuota.unlimited()));
    }

    /**
     * Creates an empty registry.
     *
     * @param broadcaster sends a message to all other nodes
     */
    public Channels(Consumer<Publication> broadcaster, SubscriberCounts counts) {
        this.counts = counts;
        this.broadcaster = broadcaster;
        for (Kind kind : Kind.values()) {
            subscribers.put(kind, new ConcurrentHashMap<>());
        }
    }

    private Map<String, Set<Subscriber>> of(Kind kind) {
        return subscribers.getOrDefault(kind, Map.of());
    }

    /** Subscribes a Redis connection to a channel or pattern. */
    public void add(ClientSession session, Kind kind, String name) {
        session.subscriptions().add(name, kind);
        // A Sentinel delivers only its own events, although clients subscribe to "*" there.
        if (session.connection().mode() != ServerMode.SENTINEL) {
            add(new RedisSubscriber(session), kind, name);
        }
    }

    /** Subscribes to a channel or a valid pattern. */
    public void add(Subscriber subscriber, Kind kind, String name) {
        of(kind).compute(name, (ignored, existing) -> {
            Set<Subscriber> all = existing == null ? ConcurrentHashMap.newKeySet(1) : existing;
            all.add(subscriber);
            counts.setLocal(kind, name, all.size());
            return all;
        });
    }

    /** Unsubscribes a Redis connection from a channel or pattern. */
    public void remove(ClientSession session, Kind kind, String name) {
        session.subscriptions().remove(name, kind);
        remove(new RedisSubscriber(session), kind, name);
    }

    /** Unsubscribes from a channel or pattern. Messages that are already queued on the event loop still arrive. */
    public void remove(Subscriber subscriber, Kind kind, String name) {
        of(kind).computeIfPresent(name, (ignored, all) -> {
            all.remove(subscriber);
            counts.setLocal(kind, name, all.size());
            return all.isEmpty() ? null : all;
        });
    }

    /** Removes all subscriptions of a connection. */
    public void removeAll(ClientSession session) {
        for (Kind kind : Kind.values()) {
            List.copyOf(session.subscriptions().names(kind)).forEach(name -> remove(session, kind, name));
        }
    }

    /** Publishes a message to the whole cluster. Returns the number of matching subscriptions on this node. */
    public int publish(Publication message) {
        long stamp = lastStamp.get();
        if (stamp == MessageStamps.NONE) {
            broadcaster.accept(message);
            return deliver(message);
        }
        send(message.at(new Publication.Position(stamp, List.of(), false)));
        return subscribersOf(message).size();
    }

    /** Publishes a message at its own position, or without waiting if it has none. */
    public void send(Publication message) {
        broadcaster.accept(message);
        order.add(message);
    }

    /** Returns a stamp above its predecessors and above this node's earlier stamps. */
    long nextStamp(long first, List<Long> predecessors) {
        long highest = predecessors.stream().reduce(MessageStamps.NONE, Math::max);
        return lastStamp.updateAndGet(last -> MessageStamps.next(first, Math.max(last, highest)));
    }

    @Override
    public void received(Publication message) {
        order.add(message);
    }

    @Override
    public void tick() {
        order.tick();
    }

    @Override
    public void lost(String node) {
        List<Subscriber> affected = subscribersOfOtherNodes();
        if (!affected.isEmpty()) {
            LOG.warn(
                    "subscribers may have missed messages from node {}, so Redis subscribers are disconnected and Java"
                            + " listeners are notified; check that node and the network",
                    node);
            forEach(affected, Subscriber::onLoss);
        }
    }

    @Override
    public void mayHaveLost() {
        forEach(subscribersOfOtherNodes(), Subscriber::onPossibleLoss);
    }

    /** Disconnects the Redis subscribers, so that they reconnect to a member. Java subscribers get an error instead. */
    @Override
    public void outsideRing() {
        forEach(
                subscribersOfOtherNodes().stream()
                        .filter(RedisSubscriber.class::isInstance)
                        .toList(),
                Subscriber::onLoss);
    }

    /** Returns the subscribers that can receive messages from other nodes, possibly with duplicates. */
    private List<Subscriber> subscribersOfOtherNodes() {
        List<Subscriber> all = new ArrayList<>();
        subscribers
                .values()
                .forEach(byName -> byName.forEach((name, ofName) -> {
                    if (!User.NODE_CHANNELS.contains(name)) {
                        all.addAll(ofName);
                    }
                }));
        return all;
    }

    /** Delivers a message to the local subscribers, and returns the number of matching subscriptions. */
    private int deliver(Publication message) {
        List<Subscriber> matching = subscribersOf(message);
        if (message.origin() == null) {
            forEach(matching, subscriber -> subscriber.deliver(message));
            return matching.size();
        }
        PublisherSequences sequences = message.cache().isEmpty() ? publishers : writes;
        synchronized (sequences) {
            PublisherSequences.Arrival arrival = sequences.record(message.origin());
            if (arrival == PublisherSequences.Arrival.AFTER_GAP) {
                mayHaveLost();
            }
            if (arrival.isNew()) {
                forEach(matching, subscriber -> subscriber.deliver(message));
            } else if (arrival == PublisherSequences.Arrival.LATE) {
                forEach(matching, subscriber -> subscriber.onDropped(message));
            }
        }
        return matching.size();
    }

    /** Returns the number of subscriptions on other nodes that match a message. */
    public int countRemote(Publication message) {
        int count = remote(kind(message)).count(text(message.channel()));
        for (Multiset.Entry<String> pattern : remote(Kind.PATTERN).entrySet()) {
            count += !message.isSharded() && matches(pattern.getElement(), message) ? pattern.getCount() : 0;
        }
        return count;
    }

    /** Returns a live view of the subscriptions on other nodes; see {@link SubscriberCounts}. */
    public Multiset<String> remote(Kind kind) {
        return counts.remote(kind);
    }

    /** Returns the subscriber of each matching local subscription. */
    public List<Subscriber> subscribersOf(Publication message) {
        if (message.cache().equals(Caches.FUNCTIONS)) {
            // Only nodes read these messages.
            return List.of();
        }
        List<Subscriber> matching = new ArrayList<>(of(kind(message)).getOrDefault(text(message.channel()), Set.of()));
        if (!message.isSharded()) {
            of(Kind.PATTERN).forEach((pattern, ofPattern) -> {
                if (matches(pattern, message)) {
                    matching.addAll(ofPattern);
                }
            });
        }
        return Collections.unmodifiableList(matching);
    }

    /** Runs an action once for each distinct subscriber, in one task per event loop. */
    private static void forEach(Collection<Subscriber> all, Consumer<Subscriber> action) {
        if (!all.isEmpty()) {
            all.stream()
                    .distinct()
                    .collect(Collectors.groupingBy(Subscriber::loop))
                    .forEach((loop, ofLoop) -> loop.execute(() -> ofLoop.forEach(action)));
        }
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

        BitSet slots = session.connection().masterSlots();
        // Cluster clients subscribe on every master, and expect each notification from one of them.
        return (slots == null || slots.get(Slots.of(KeyspaceNotifier.keyOf(notification))))
                && notification
                        .cache()
                        .equals(Database.of(session.cache().name()).parent())
                && mayReadKey(session.user(), notification);
    }

    /** Returns whether a user, who is null if security is off, may read the key of a keyspace notification. */
    public static boolean mayReadKey(@Nullable User user, Publication notification) {
        return user == null
                || user.hasPermission(Permission.READ, notification.source())
                || user.hasPermission(Permission.READ, notification.source(), KeyspaceNotifier.keyOf(notification));
    }

    private static Kind kind(Publication message) {
        return message.isSharded() ? Kind.SHARDED : Kind.CHANNEL;
    }

    private static String text(byte[] name) {
        return new String(name, ISO_8859_1);
    }

    /** Returns whether the channel of a message matches a pattern. */
    public static boolean matches(String pattern, Publication message) {
        return CommandRequest.glob(pattern.getBytes(ISO_8859_1)).matches(message.channel());
    }

    /** Returns a live view of the channels or patterns that have subscribers on this node. */
    public Set<String> names(Kind kind) {
        return Collections.unmodifiableSet(of(kind).keySet());
    }

    /** Returns the number of local subscribers of a channel or pattern. */
    public int count(Kind kind, String name) {
        return of(kind).getOrDefault(name, Set.of()).size();
    }
}
