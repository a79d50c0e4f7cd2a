package io.murmur.redis.server;

import io.murmur.redis.session.ClientSession;
import io.murmur.security.User;
import io.murmur.transport.Addresses;
import io.netty.channel.Channel;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Identity of a client: which user it is, and how long it may take to say so. On the connection's loop. */
final class ClientIdentity {

    /** Commands by which a client says who it is, and nothing else. */
    private static final Set<String> INTRODUCTIONS = Set.of("hello", "auth", "client|setname", "client|setinfo");

    /** A little longer than clients try to connect to a node that is away: Lettuce 10 s. */
    private static final long CONNECTING_NANOS = TimeUnit.SECONDS.toNanos(12);

    private final RespServer server;
    private final ClientSession session;
    private final Channel channel;
    private @Nullable ScheduledFuture<?> deadline;
    private boolean hasStopped;
    private final long sinceNanos = System.nanoTime();
    /** Whether the client has said more than who it is. */
    private volatile boolean hasAsked;

    ClientIdentity(RespServer server, ClientSession session, Channel channel) {
        this.server = server;
        this.session = session;
        this.channel = channel;
    }

    /** Gives a stranger some time to say who it is, where users have to. */
    void await() {
        if (hasStopped || server.security() == null) {
            return;
        }
        cancel();
        deadline = channel.eventLoop()
                .schedule(
                        () -> {
                            if (session.user() == null) {
                                server.note(Addresses.host(channel) + ": it did not say who it is within "
                                        + RespServer.STRANGER_SECONDS + " s");
                                channel.close();
                            }
                        },
                        RespServer.STRANGER_SECONDS,
                        TimeUnit.SECONDS);
    }

    private void cancel() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    void stop() {
        hasStopped = true;
        cancel();
    }

    /** The client says a command. */
    void asks(String command) {
        if (!hasAsked && !INTRODUCTIONS.contains(command)) {
            hasAsked = true;
        }
    }

    /**
     * Returns whether the client has only just come and has asked for nothing yet. Lettuce connects to all nodes, and asks for the map when all connections
     * stand or have failed; one that is closed meanwhile keeps it from learning the map for 60 s. From any thread.
     */
    boolean isYetToAsk(long nowNanos) {
        return !hasAsked && nowNanos - sinceNanos < CONNECTING_NANOS;
    }

    /** The client has said who it is, or is a stranger from here on. */
    void is(@Nullable User user) {
        boolean wasKnown = session.user() != null;
        session.is(user);
        if (user == null && wasKnown) {
            await();
        }
    }

    /** Goes by what the file of users says now, and returns whether the client may stay. */
    boolean isStillGood() {
        User before = session.user();
        if (before == null || server.security() == null) {
            return true;
        }
        User now = server.security().users().named(before.name());
        if (now != null && now.secret().equals(before.secret())) {
            session.is(now);
            return true;
        }
        server.note(
                Addresses.host(channel) + ": user '" + before.name() + "' is no user any more, or has a new secret");
        return false;
    }
}
