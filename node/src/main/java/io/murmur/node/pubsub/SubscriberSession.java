package io.murmur.node.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.model.Database;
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
import io.murmur.redis.session.Subscriptions;
import io.murmur.security.Permission;
import io.murmur.security.User;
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
 */
final class SubscriberSession implements DeliveryBuffer.Owner {

    private static final long MAX_BUFFER_BYTES = 64L << 20;

    /** Counted in timer runs, so a pause of this process does not end a session. */
    private static final int MAX_IDLE_SECONDS = 30;

    private record WaitingPoll(long position, Consumer<ClientReply.Result> callback, Future<?> timeout) {}

    private final long id = ThreadLocalRandom.current().nextLong(Deliveries.NO_SESSION + 1, Long.MAX_VALUE);
    private final Channels channels;
    private final TopicBackend backend;
    private final String defaultCache;
    private final TopicConnection.Client client;
    private final Map<Long, Registration> registrations = new HashMap<>();
    private final DeliveryBuffer buffer = new DeliveryBuffer(MAX_BUFFER_BYTES, this);
    private final Future<?> idleTimer;
    private long filterBytes;
    private int idleSeconds;
    private @Nullable WaitingPoll waiting;
    private boolean isReplyScheduled;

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

    boolean isOpen() {
        return !idleTimer.isCancelled();
    }

    long bytes() {
        return filterBytes + buffer.bytes();
    }

    /** Removes and adds subscriptions. Idempotent. Returns false, and ends the session, if they need too much memory. */
    boolean change(List<Long> removed, List<ChannelFilter> added) {
        removed.forEach(this::remove);
        added.forEach(this::add);
        boolean isWithinLimit = filterBytes <= ChannelFilter.MAX_TOTAL_BYTES;
        if (registrations.isEmpty() || !isWithinLimit) {
            close();
        }
        client.account().update();
        return isWithinLimit;
    }

    private void add(ChannelFilter filter) {
        Registration registration = new Registration(filter);
        if (registrations.putIfAbsent(filter.id(), registration) == null) {
            filterBytes += filter.size();
            channels.add(registration, registration.kind(), registration.name());
            if (filter.isResumed()) {
                registration.onLoss();
            }
        }
    }

    private void remove(long subscription) {
        Registration registration = registrations.remove(subscription);
        if (registration != null) {
            filterBytes -= registration.filter.size();
            channels.remove(registration, registration.kind(), registration.name());
        }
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

    private void enqueue(long subscription, @Nullable TopicMessage message, @Nullable MessageOrigin origin) {
        if (!isSubscribed(subscription)) {
            return;
        }
        buffer.add(subscription, message, origin);
        client.account().update();
        // Reply in a later task. All subscriptions must get the message in one delivery, or it looks like a duplicate.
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
        List.copyOf(registrations.keySet()).forEach(this::remove);
        buffer.close();
        answerWaitingPoll();
        client.account().updateNow();
    }

    @Override
    public boolean isSubscribed(long subscription) {
        return registrations.containsKey(subscription);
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

    /** The entry of one subscription in {@link Channels}. */
    private final class Registration implements Channels.Subscriber {

        private final ChannelFilter filter;

        Registration(ChannelFilter filter) {
            this.filter = filter;
        }

        Subscriptions.Kind kind() {
            return switch (filter.kind()) {
                case CHANNEL -> Subscriptions.Kind.CHANNEL;
                case PATTERN -> Subscriptions.Kind.PATTERN;
                case SHARDED -> Subscriptions.Kind.SHARDED;
            };
        }

        String name() {
            return new String(filter.name(), ISO_8859_1);
        }

        @Override
        public Executor loop() {
            return client.loop();
        }

        @Override
        public void deliver(Publication message) {
            if (!message.cache().isEmpty() && !mayReceive(message)) {
                return;
            }
            if (message.isTooLong()) {
                onLoss();
            } else {
                // The node has dropped duplicate notifications. Their origins would displace the client's publishers.
                enqueue(
                        filter.id(),
                        new TopicMessage(message.isSharded(), message.channel(), message.content()),
                        message.cache().isEmpty() ? message.origin() : null);
            }
        }

        private boolean mayReceive(Publication notification) {
            User user = client.user().get();
            boolean isSelected = filter.cache().isEmpty()
                    ? notification.cache().equals(parent(defaultCache))
                    : parent(notification.source()).equals(parent(filter.cache()));
            return isSelected && (user == null || user.hasPermission(Permission.READ, notification.source()));
        }

        private static String parent(String cache) {
            return Database.of(cache).parent();
        }

        @Override
        public void onLoss() {
            enqueue(filter.id(), null, null);
        }

        @Override
        public void onPossibleLoss() {
            onLoss();
        }
    }
}
