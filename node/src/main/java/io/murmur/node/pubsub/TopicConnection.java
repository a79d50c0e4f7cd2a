package io.murmur.node.pubsub;

import com.google.common.hash.Hashing;
import io.murmur.model.ring.Ring;
import io.murmur.peer.Publication;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Deliveries;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.redis.pubsub.Channels;
import io.murmur.security.User;
import io.murmur.transport.ClientBuffers;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles the publish/subscribe requests of one Java client. Confined to its connection's event loop. */
public final class TopicConnection {

    /** A client retries on another node after a third of its remaining time, so a reply must come earlier. */
    private static final int WAIT_TIME_DIVISOR = 4;

    private static final Result UNAVAILABLE = new ClientReply.Failed(Failure.Unavailable.NODE);

    /**
     * The connection of a client.
     *
     * @param account limits the memory of all slow clients; must include {@link TopicConnection#bytes}
     * @param memory limits the state of the connection
     * @param user supplies the user with the current permissions, or null if security is off
     */
    public record Client(
            EventLoop loop, ClientBuffers.Account account, MemoryQuota.Account memory, Supplier<@Nullable User> user) {}

    private final Channels channels;
    private final TopicBackend backend;
    private final String defaultCache;
    private final Client client;
    private @Nullable SubscriberSession session;

    /**
     * Creates a handler without subscriptions.
     *
     * @param defaultCache the setting {@code resp.cache}
     */
    public TopicConnection(Channels channels, TopicBackend backend, String defaultCache, Client client) {
        this.channels = channels;
        this.backend = backend;
        this.defaultCache = defaultCache;
        this.client = client;
    }

    /** Returns the approximate memory of the client's undelivered messages, in bytes. */
    public long bytes() {
        return session == null ? 0 : session.bytes();
    }

    /** Handles a request, and replies exactly once. */
    public void call(ClientRequest.PubSub request, Consumer<ClientReply> reply) {
        Ring ring = backend.ring();
        long epoch = ring == null ? 0 : ring.epoch();
        Consumer<Result> callback = result -> reply.accept(new ClientReply.One(request.id(), epoch, result));
        if (!backend.isParticipant()) {
            close();
            callback.accept(UNAVAILABLE);
        } else {
            switch (request) {
                case ClientRequest.Publish publish -> publish(publish, callback);
                case ClientRequest.Subscribe subscribe -> callback.accept(subscribe(subscribe));
                case ClientRequest.GetMessages poll -> poll(poll, callback);
            }
        }
    }

    /** Ends the client's subscriptions. */
    public void close() {
        if (session != null) {
            session.close();
        }
    }

    /** Applies backpressure before publishing, so that no client can overflow the queues for other nodes. */
    private void publish(ClientRequest.Publish request, Consumer<Result> callback) {
        CompletableFuture<?> capacity = backend.capacity();
        if (capacity.isDone()) {
            callback.accept(publishNow(request));
            return;
        }
        long waitMillis = Math.min(
                ClientRequest.PubSub.MAX_WAIT_MILLIS,
                TimeUnit.NANOSECONDS.toMillis(request.deadlineNanos() - System.nanoTime()) / WAIT_TIME_DIVISOR);
        capacity.thenApply(ignored -> true)
                .completeOnTimeout(false, waitMillis, TimeUnit.MILLISECONDS)
                .thenAcceptAsync(
                        hasCapacity -> callback.accept(
                                hasCapacity
                                        ? publishNow(request)
                                        : new ClientReply.Published(false, backend.isCutOff())),
                        client.loop());
    }

    private Result publishNow(ClientRequest.Publish request) {
        // Subscribers see the id. With the secret itself, they could make nodes drop this client's messages.
        long publisher = Hashing.sha256().hashLong(request.secret()).asLong();
        long sequence = request.sequence();
        for (TopicMessage message : request.messages()) {
            MessageOrigin origin = new MessageOrigin(publisher, sequence++);
            // Never held back: the next message could overtake it through another node, and it would be dropped.
            channels.send(
                    new Publication("", "", message.isSharded(), message.channel(), message.content(), origin, null));
        }
        return new ClientReply.Published(true, backend.isCutOff());
    }

    private Result subscribe(ClientRequest.Subscribe request) {
        boolean isNew = request.session() == Deliveries.NO_SESSION;
        if (isNew) {
            if (backend.isAwaitingPeers()) {
                return UNAVAILABLE;
            }
            close();
            session = new SubscriberSession(channels, backend, defaultCache, client);
        }
        SubscriberSession current = isNew ? session : find(request.session());
        if (current == null) {
            return withoutMessages(Deliveries.NO_SESSION);
        }
        List<Long> rejected = current.change(request.removed(), request.added());
        Deliveries result = withoutMessages(current.id());
        return rejected.isEmpty() ? result : result.withRejected(List.of(), rejected);
    }

    private void poll(ClientRequest.GetMessages request, Consumer<Result> callback) {
        SubscriberSession current = find(request.session());
        if (current == null) {
            callback.accept(withoutMessages(Deliveries.NO_SESSION));
        } else {
            current.poll(request.position(), callback);
        }
    }

    private @Nullable SubscriberSession find(long id) {
        return session != null && session.id() == id && session.checkPermissions() ? session : null;
    }

    private Deliveries withoutMessages(long sessionId) {
        return new Deliveries(sessionId, 0, List.of(), backend.isCutOff());
    }
}
