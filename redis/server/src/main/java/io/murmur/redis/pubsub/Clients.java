package io.murmur.redis.pubsub;

import io.murmur.redis.session.ClientInfo;
import io.murmur.redis.session.ClientSession;
import io.murmur.security.audit.AclLog;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Gives access to the Redis clients connected to this node. Thread-safe. */
public interface Clients {

    /**
     * Timeout for an unresponsive peer, chosen to outlast most network outages. Redis keeps such connections open, so
     * clients do not expect a disconnect and would lose commands when the network recovers.
     */
    int DEAD_PEER_TIMEOUT_SECONDS = 60;

    int maxCount();

    /** Returns the number of connections that {@link #list} would return. */
    int openCount();

    /** Returns the number of open connections that wait in a blocking command. */
    int blockedCount();

    /** Returns the memory of this node's client buffers, large requests and queued transactions. */
    long bufferedBytes();

    /** Returns the pub/sub subscriptions. */
    Channels channels();

    /** Returns the table of keys for {@code CLIENT TRACKING}. */
    KeyTracking tracking();

    /** Returns the latest denials on this node. */
    AclLog aclLog();

    /** Returns the session with this client id, or null if there is none. */
    @Nullable
    ClientSession session(long id);

    /** Returns whether a user with this name exists. */
    boolean isUser(String name);

    /** Returns the {@code CLIENT LIST} entries of all open connections, ordered by id. Completes on any event loop. */
    CompletableFuture<Collection<ClientInfo>> list();

    /** Runs an action for every session, on the session's event loop. */
    void forEachSession(Consumer<ClientSession> action);

    /** Closes the connection with this client id. Returns false if there is none. */
    boolean kill(long id);
}
