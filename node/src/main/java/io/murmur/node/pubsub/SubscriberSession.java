package io.murmur.node.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.murmur.model.Database;
import io.murmur.peer.Publication;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Deliveries;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.Delivery;
import io.murmur.protocol.pubsub.DeliveryBuffer;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the subscriptions of one Java client, and answers its long polls. A client that stops polling, for example
 * because it has moved to another node, loses its session. Confined to the connection's event loop.
 *
 * <p>Like a Redis connection, a session is one subscriber in {@link Channels}. A message that waits for the event loop
 * therefore needs no memory for each subscription, which no limit would count.
 */
final class SubscriberSession implements Channels.Subscriber, DeliveryBuffer.Owner {

    private static final long MAX_BUFFER_BYTES = 64L << 20;

    /** Counted in timer runs, so a pause of this process does not end a session. */
    private static final int MAX_IDLE_SECONDS = 30;

    private record WaitingPoll(long position, Consumer<ClientReply.Result> callback, Future<?> timeout) {}

    private final long id = ThreadLocalRandom.current().nextLong(Deliveries.NO_SESSION + 1, Long.MAX_VALUE);
    private final Channels channels;
    private final TopicBackend backend;
    private final String defaultCache;
    private final TopicConnection.Client client;
    private final Map<Long, ChannelFilter> filters = new HashMap<>();
    private final Map<Kind, SetMultimap<String, ChannelFilter>> filtersByName = new EnumMap<>(Kind.class);
    private final DeliveryBuffer buffer = new DeliveryBuffer(MAX_BUFFER_BYTES, this);
    private final Future<?> idleTimer;
    private int idleSeconds;
    private @Nullable WaitingPoll waiting;
    private boolean isReplyScheduled;
    private @Nullable User checkedUser;

    SubscriberSession(Channels channels, TopicBackend backend, String defaultCache, TopicConnection.Client client) {
        this.channels = channels;
        this.backend = backend;
        this.defaultCache = defaultCache;
        this.client = client;
        this.idleTimer = client.loop().scheduleWithFixedDelay(this::closeIfIdle, 1, 1, TimeUnit.SECONDS);
    }

    long id() {
        return id;
    }

    private boolean isOpen() {
        return !idleTimer.isCancelled();
    }

    long bytes() {
        return buffer.bytes();
    }

    /** Removes and adds subscriptions, and returns the ids of those that do not fit into memory. Idempotent. */
    List<Long> change(List<Long> removed, List<ChannelFilter> added) {
        removed.forEach(this::remove);
        List<Long> resumed = new ArrayList<>();
        List<Long> rejected = new ArrayList<>();
        for (ChannelFilter filter : added) {
            if (filters.containsKey(filter.id())) {
                continue;
            }
            if (filters.size() == ChannelFilter.MAX_COUNT || client.memory().add(filter.size()) != null) {
                rejected.add(filter.id());
                continue;
            }
            add(filter);
            if (filter.isResumed()) {
                resumed.add(filter.id());
            }
        }
        if (filters.isEmpty()) {
            close();
        } else {
            enqueue(Delivery.gap(resumed));
        }
        return rejected;
    }

    private void add(ChannelFilter filter) {
        filters.put(filter.id(), filter);
        Kind kind = kind(filter);
        String name = text(filter.name());
        byName(kind).put(name, filter);
        channels.add(this, kind, name);
    }

    private void remove(long subscription) {
        ChannelFilter filter = filters.remove(subscription);
        if (filter == null) {
            return;
        }
        client.memory().release(filter.size());
        Kind kind = kind(filter);
        String name = text(filter.name());
        byName(kind).remove(name, filter);
        if (!byName(kind).containsKey(name)) {
            channels.remove(this, kind, name);
        }
    }

    private SetMultimap<String, ChannelFilter> byName(Kind kind) {
        return filtersByName.computeIfAbsent(kind, _ -> LinkedHashMultimap.create());
    }

    private static Kind kind(ChannelFilter filter) {
        return switch (filter.kind()) {
            case CHANNEL -> Kind.CHANNEL;
            case PATTERN -> Kind.PATTERN;
            case SHARDED -> Kind.SHARDED;
        };
    }

    private static String text(byte[] name) {
        return new String(name, ISO_8859_1);
    }

    /** Replies with the batch after a position, as soon as there is one. Answers an earlier poll immediately. */
    void poll(long position, Consumer<ClientReply.Result> callback) {
        idleSeconds = 0;
        answerWaitingPoll();

        List<Delivery> batch = buffer.poll(position);
        if (batch.isEmpty()) {
            Future<?> timeout = client.loop()
                    .schedule(this::answerWaitingPoll, ClientRequest.PubSub.MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
            waiting = new WaitingPoll(position, callback, timeout);
        } else {
            callback.accept(result(batch));
        }
        client.account().update();
    }

    /**
     * Ends the session if the user has lost the permission for a subscription, and returns whether it is still open.
     * The client then subscribes again, and learns which subscriptions are denied.
     */
    boolean checkPermissions() {
        User user = client.user().get();
        if (user != null && !user.equals(checkedUser)) {
            checkedUser = user;
            if (!filters.values().stream().allMatch(user.channels()::allows)) {
                close();
            }
        }
        return isOpen();
    }

    private void answerWaitingPoll() {
        WaitingPoll poll = waiting;
        if (poll != null) {
            waiting = null;
            poll.timeout().cancel(false);
            poll.callback().accept(result(isOpen() ? buffer.poll(poll.position()) : List.of()));
        }
    }

    private Deliveries result(List<Delivery> batch) {
        return new Deliveries(isOpen() ? id : Deliveries.NO_SESSION, buffer.position(), batch, backend.isCutOff());
    }

    @Override
    public Executor loop() {
        return client.loop();
    }

    @Override
    public void deliver(Publication message) {
        if (!checkPermissions()) {
            return;
        }
        if (message.isTooLong()) {
            onDropped(message);
            return;
        }
        // The node has dropped duplicate notifications. Their origins would displace the publishers in the client.
        MessageOrigin origin = message.cache().isEmpty() ? message.origin() : null;
        TopicMessage content = new TopicMessage(message.isSharded(), message.channel(), message.content());
        enqueue(new Delivery(receivers(message), content, origin));
    }

    @Override
    public void onDropped(Publication message) {
        enqueue(Delivery.gap(receivers(message)));
    }

    @Override
    public void onLoss() {
        enqueue(Delivery.gap(List.copyOf(filters.keySet())));
    }

    @Override
    public void onPossibleLoss() {
        onLoss();
    }

    /** Returns the ids of the subscriptions that match a message, and may receive it. */
    private List<Long> receivers(Publication message) {
        List<ChannelFilter> matching = new ArrayList<>(
                byName(message.isSharded() ? Kind.SHARDED : Kind.CHANNEL).get(text(message.channel())));
        if (!message.isSharded()) {
            byName(Kind.PATTERN).asMap().forEach((pattern, ofPattern) -> {
                if (Channels.matches(pattern, message)) {
                    matching.addAll(ofPattern);
                }
            });
        }
        return matching.stream()
                .filter(filter -> message.cache().isEmpty() || mayReceive(filter, message))
                .map(ChannelFilter::id)
                .toList();
    }

    private boolean mayReceive(ChannelFilter filter, Publication notification) {
        boolean isSelected = filter.cache().isEmpty()
                ? notification.cache().equals(parent(defaultCache))
                : parent(notification.source()).equals(parent(filter.cache()));
        return isSelected && Channels.mayReadKey(client.user().get(), notification);
    }

    private static String parent(String cache) {
        return Database.of(cache).parent();
    }

    private void enqueue(Delivery delivery) {
        if (delivery.subscriptions().isEmpty()) {
            return;
        }
        buffer.add(delivery);
        client.account().update();
        // Reply in a later task, so that the reply includes the messages that already wait for the event loop.
        if (waiting != null && !isReplyScheduled) {
            isReplyScheduled = true;
            client.loop().execute(() -> {
                isReplyScheduled = false;
                answerWaitingPoll();
            });
        }
    }

    private void closeIfIdle() {
        if (++idleSeconds >= MAX_IDLE_SECONDS) {
            close();
        }
    }

    void close() {
        idleTimer.cancel(false);
        List.copyOf(filters.keySet()).forEach(this::remove);
        buffer.close();
        answerWaitingPoll();
        client.account().updateNow();
    }

    @Override
    public boolean isSubscribed(long subscription) {
        return filters.containsKey(subscription);
    }

    @Override
    public void retained(TopicMessage message) {
        if (isLarge(message)) {
            client.account().share(message.content());
        }
    }

    @Override
    public void released(TopicMessage message) {
        if (isLarge(message)) {
            client.account().updateNow();
            client.account().unshare(message.content());
        }
    }

    private static boolean isLarge(TopicMessage message) {
        return message.content().length > MessageCodec.MAX_UNCHUNKED_BYTES;
    }
}
