package io.murmur.client.internal.topic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.client.Codec;
import io.murmur.client.MurmurException;
import io.murmur.client.Subscribable;
import io.murmur.client.Subscription;
import io.murmur.client.Topic;
import io.murmur.client.TopicListener;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.Router;
import io.murmur.model.Clock;
import io.murmur.model.Limits;
import io.murmur.model.Units;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.ChannelFilter.Kind;
import io.murmur.protocol.pubsub.TopicMessage;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Creates one client's topics, and holds the state that they share. Thread-safe. */
public final class ClientTopics {

    /** The cache name that observers get. Topic names would create an unbounded number of meters. */
    private static final String OBSERVED_NAME = "murmur.topics";

    private final Router router;
    private final TopicPublisher publisher;
    private final TopicSubscriber subscriber;
    private final AtomicLong lastSubscriptionId = new AtomicLong();

    public ClientTopics(Router router, Clock clock, Duration requestTimeout) {
        this.router = router;
        this.publisher = new TopicPublisher(router, clock, requestTimeout);
        this.subscriber = new TopicSubscriber(router, clock, requestTimeout);
        router.whenClosed(subscriber::close);
    }

    public <M> Topic<M> topic(String name, boolean isSharded, Codec<M> codec) {
        return new DefaultTopic<>(isSharded ? Kind.SHARDED : Kind.CHANNEL, name, codec);
    }

    /**
     * Returns the topics that match a pattern.
     *
     * @param cache see {@link ChannelFilter#cache}
     */
    public <M> Subscribable<M> pattern(String pattern, String cache, Codec<M> codec) {
        return new DefaultSubscribable<>(Kind.PATTERN, pattern, cache, codec);
    }

    private class DefaultSubscribable<M> implements Subscribable<M> {

        final Kind kind;
        final byte[] encodedName;
        final Codec<M> codec;
        private final String name;
        private final String cache;

        DefaultSubscribable(Kind kind, String name, String cache, Codec<M> codec) {
            this.kind = kind;
            this.name = Objects.requireNonNull(name, "name");
            this.encodedName = name.getBytes(UTF_8);
            this.cache = cache;
            this.codec = Objects.requireNonNull(codec, "codec");
            if (encodedName.length > kind.maxNameBytes()) {
                throw new IllegalArgumentException("a " + (kind == Kind.PATTERN ? "pattern" : "topic name")
                        + " must not exceed " + kind.maxNameBytes() + " bytes, but has " + encodedName.length);
            }
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public Subscription subscribe(TopicListener<? super M> listener) {
            router.checkBlockingAllowed();
            return Futures.await(subscribeAsync(listener));
        }

        @Override
        public CompletableFuture<Subscription> subscribeAsync(TopicListener<? super M> listener) {
            Objects.requireNonNull(listener, "listener");
            CompletableFuture<Subscription> result =
                    router.observed("subscribe", OBSERVED_NAME, new CompletableFuture<>());
            subscriber.subscribe(
                    new ChannelFilter(lastSubscriptionId.incrementAndGet(), kind, encodedName, cache, false),
                    new ListenerCalls<>(name, codec, listener),
                    result);
            return result;
        }
    }

    private final class DefaultTopic<M> extends DefaultSubscribable<M> implements Topic<M> {

        DefaultTopic(Kind kind, String name, Codec<M> codec) {
            super(kind, name, "", codec);
        }

        @Override
        public void publish(M message) {
            router.checkBlockingAllowed();
            Futures.await(send(message, true));
        }

        @Override
        public CompletableFuture<Void> publishAsync(M message) {
            return send(message, false);
        }

        private CompletableFuture<Void> send(M message, boolean isBlocking) {
            Objects.requireNonNull(message, "message");
            router.transactionGuard().checkWriteAllowed(name());
            CompletableFuture<Void> result = router.observed("publish", OBSERVED_NAME, new CompletableFuture<>());
            try {
                publisher.publish(
                        new TopicMessage(kind == Kind.SHARDED, encodedName, encode(message)), isBlocking, result);
            } catch (MurmurException e) {
                result.completeExceptionally(e);
            }
            return result;
        }

        private byte[] encode(M message) {
            byte[] content;
            try {
                content = Objects.requireNonNull(codec.encode(message), "the codec returned null");
            } catch (Exception e) {
                throw CacheCodec.badRequest("cannot encode a message for topic '" + name() + "': " + e.getMessage(), e);
            }
            if (content.length > Limits.VALUE_CEILING_BYTES) {
                throw CacheCodec.badRequest(
                        "a message for topic '" + name() + "' has " + Units.exactBytes(content.length)
                                + ", but the limit is " + Units.bytes(Limits.VALUE_CEILING_BYTES)
                                + "; store the content in a cache, and publish its key",
                        null);
            }
            return content;
        }
    }
}
