package io.murmur.client;

import java.util.concurrent.CompletableFuture;

/**
 * A publish/subscribe channel that Java and Redis clients share. Messages are not stored: only current subscribers
 * receive them. Use a {@link QueueView} for messages that must not be lost. Thread-safe.
 *
 * <pre>{@code
 * Topic<String> news = client.topic("news", Codec.string());
 * Subscription subscription = news.subscribe((channel, message) -> System.out.println(message));
 * news.publish("hello");
 * }</pre>
 *
 * <p>A listener receives each message at most once, even though the client retries on another node after a failure. The
 * messages of one client arrive in the order of the calls, whether these block or not.
 *
 * @param <M> the type of the messages
 */
public interface Topic<M> extends Subscribable<M> {

    /**
     * Publishes a message, and blocks until a node has accepted it. Waits while another node is far behind, but never
     * for listeners.
     *
     * @throws InvalidRequestException if the message cannot be encoded, or exceeds 8 MiB
     * @throws UnauthorizedException if the user may not use the channel
     * @throws MurmurException if the request fails. If its {@linkplain MurmurException#effect effect} is unknown,
     *     subscribers may receive the message, so publishing it again can produce a duplicate
     */
    void publish(M message);

    /**
     * Publishes like {@link #publish}, without blocking. Concurrent messages are sent in batches. The future completes
     * on the client's event loop. It fails with {@link OverloadedException} if
     * {@link MurmurClient.Builder#maxInFlight} messages are already waiting.
     */
    CompletableFuture<Void> publishAsync(M message);
}
