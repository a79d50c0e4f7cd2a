package io.murmur.redis.server;

import io.murmur.model.Units;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.security.FairQueue;
import io.murmur.security.InsecureClients;
import io.murmur.security.Permission;
import io.murmur.security.Security;
import io.murmur.security.User;
import io.murmur.transport.Addresses;
import io.murmur.transport.Tls;
import io.netty.channel.Channel;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a connection's authentication state and enforces the authentication timeout. Confined to the connection's
 * event loop.
 */
final class ConnectionAuth {

    /** Slightly longer than the connect timeout of clients (10 s in Lettuce). */
    private static final long CONNECTING_NANOS = TimeUnit.SECONDS.toNanos(12);

    /** The extension of the timeout for a client whose host has had to wait. */
    private static final int MAX_QUEUED_SECONDS = 180;

    private final RespServer server;
    private final ClientSession session;
    private final Channel channel;
    private @Nullable ScheduledFuture<?> deadline;
    private boolean hasStopped;
    private final long sinceNanos = System.nanoTime();
    /** Whether the client has sent a command that is not part of the handshake. */
    private volatile boolean hasSentCommand;

    /** Whether the connection has been checked for {@link InsecureClients} since its user last changed. */
    private boolean isClassified;

    /** Ends the connection's entry in {@link InsecureClients}; null if it has none. */
    private @Nullable Runnable endInsecure;

    ConnectionAuth(RespServer server, ClientSession session, Channel channel) {
        this.server = server;
        this.session = session;
        this.channel = channel;
    }

    /** Starts the authentication timeout, if a login is required. */
    void startTimeout() {
        if (hasStopped || !Security.requiresLogin(server.security())) {
            return;
        }
        cancel();
        countDown(RespServer.AUTH_TIMEOUT_SECONDS, MAX_QUEUED_SECONDS);
    }

    /**
     * Counts down the timeout, and extends it once this client, or another on its host, has waited for this node's
     * handshake or password check. Many clients are then connecting, and those that share a host are slow too.
     */
    private void countDown(int secondsLeft, int queuedSecondsLeft) {
        if (secondsLeft > 0) {
            Runnable tick = () -> {
                if (session.user() == null) {
                    boolean hasWaited = queuedSecondsLeft < MAX_QUEUED_SECONDS || FairQueue.isHostWaiting(channel);
                    int queued = queuedSecondsLeft > 0 && hasWaited ? 1 : 0;
                    countDown(secondsLeft - 1 + queued, queuedSecondsLeft - queued);
                }
            };
            deadline = channel.eventLoop().schedule(tick, 1, TimeUnit.SECONDS);
        } else {
            server.logRejection(
                    session,
                    "disconnected: not authenticated within " + Units.seconds(RespServer.AUTH_TIMEOUT_SECONDS));
            channel.close();
        }
    }

    private void cancel() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    void stop() {
        hasStopped = true;
        cancel();
        forgetIfInsecure();
    }

    /** Records that the client has sent a command. */
    void onCommand(Command command) {
        if (!hasSentCommand && !command.has(Command.Flag.HANDSHAKE)) {
            hasSentCommand = true;
        }
        Security security = server.security();
        if (!isClassified && security != null && security.isOptional()) {
            recordIfInsecure(security, command);
        }
    }

    /** Records the connection if {@code security: on} would have rejected the command. */
    private void recordIfInsecure(Security security, Command command) {
        boolean mayLogInNext =
                command.has(Command.Flag.HANDSHAKE) || command.name().equals("quit");
        boolean lacksTls = !Tls.isUsedBy(channel);
        boolean lacksLogin = session.user() == null && !mayLogInNext;
        isClassified = !mayLogInNext;
        forgetIfInsecure();
        if (lacksTls || lacksLogin) {
            endInsecure = security.insecureClients()
                    .opened(new InsecureClients.Client(
                            InsecureClients.Protocol.REDIS,
                            Addresses.host(channel),
                            session.name(),
                            lacksTls,
                            lacksLogin));
        }
    }

    private void forgetIfInsecure() {
        if (endInsecure != null) {
            endInsecure.run();
            endInsecure = null;
        }
    }

    /**
     * Returns whether the client connected recently and has sent only handshake commands. Lettuce requests the slot map
     * only after its connections to all nodes have succeeded or failed. Closing one of them before then delays its
     * topology refresh by 60 s. Thread-safe.
     */
    boolean isAwaitingFirstCommand(long nowNanos) {
        return !hasSentCommand && nowNanos - sinceNanos < CONNECTING_NANOS;
    }

    /**
     * Sets the authenticated user. Null logs the client out and restarts the authentication timeout. As in Redis, the
     * connection is closed if it receives messages that the user may not.
     */
    void setUser(@Nullable User user) {
        boolean wasAuthenticated = session.user() != null;
        session.setUser(user);
        isClassified = false;
        if (user == null && wasAuthenticated) {
            startTimeout();
        } else if (user != null && !mayKeepReceiving(user)) {
            server.logRejection(
                    session,
                    "disconnected: user '" + user.name()
                            + "' has no permission for the connection's subscriptions or MONITOR");
            channel.close();
        }
    }

    private boolean mayKeepReceiving(User user) {
        return session.subscriptions().areAllowedBy(user.channels())
                && (!session.isMonitor() || user.hasPermission(Permission.ADMIN, User.ANY_CACHE));
    }

    /** Reloads the user after the users have changed. Returns false if the user was removed or has a new secret. */
    boolean revalidate() {
        User before = session.user();
        if (before == null || server.security() == null) {
            return true;
        }
        User current = server.security().users().named(before.name());
        if (current != null && current.hasSameLogin(before)) {
            setUser(current);
            return true;
        }
        server.logRejection(session, "user '" + before.name() + "' was removed or has a new secret");

        return false;
    }
}
