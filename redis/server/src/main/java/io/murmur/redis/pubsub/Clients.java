package io.murmur.redis.pubsub;

import io.murmur.redis.session.ClientLine;
import io.murmur.redis.session.ClientSession;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Clients that are connected. From any thread. */
public interface Clients {

    int maxCount();

    /** Who listens to what. */
    Channels channels();

    /** Who keeps values of which keys. */
    KeyTracking tracking();

    /** Returns the session of one; null when there is no such one. */
    @Nullable
    ClientSession session(long id);

    /** Whether there is a user of this name. */
    boolean isUser(String name);

    /** How each stands, by id, but for those that have been told to go; completes on any loop. */
    CompletableFuture<Collection<ClientLine>> seen();

    /** Does something with the session of each, on its loop. */
    void each(Consumer<ClientSession> what);

    /** Closes one; false when there is no such one. */
    boolean kill(long id);
}
