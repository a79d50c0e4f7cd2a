package io.murmur.redis.session;

import io.murmur.model.Database;
import io.murmur.security.User;

/**
 * A snapshot of a connection's state, as reported by {@code CLIENT LIST}.
 *
 * @param trackingFlags the Redis flag letters for {@link TrackingState}
 * @param redirect the id of the client that receives the invalidations; 0 for this client, -1 if tracking is off
 * @param channels the number of channel subscriptions
 * @param patterns the number of pattern subscriptions
 * @param shardChannels the number of {@code SSUBSCRIBE} subscriptions
 * @param queued the number of commands queued since {@code MULTI}, or -1 outside a transaction
 * @param queuedBytes the size of the queued commands
 * @param watched the number of watched keys
 * @param isBlocked whether the client is waiting in a blocking command
 * @param ageSeconds the time since the connection was opened
 * @param idleSeconds the time since the last command
 * @param unreadBytes the size of the input that has not been decoded yet
 * @param inFlightBytes the size of the requests in flight
 * @param outputBufferBytes the size of the replies in the output buffer
 * @param traffic the totals since the connection was opened
 * @param command the name of the last command
 */
public record ClientInfo(
        long id,
        String address,
        String localAddress,
        String name,
        String user,
        int protocol,
        int database,
        boolean isReadOnly,
        boolean isNoEvict,
        boolean isNoTouch,
        boolean isMonitor,
        String trackingFlags,
        long redirect,
        String library,
        String libraryVersion,
        int channels,
        int patterns,
        int shardChannels,
        int queued,
        long queuedBytes,
        int watched,
        boolean isBlocked,
        long ageSeconds,
        long idleSeconds,
        long unreadBytes,
        long inFlightBytes,
        long outputBufferBytes,
        Traffic traffic,
        String command) {

    /** The total bytes received, bytes sent and commands started on a connection. */
    public record Traffic(long bytesIn, long bytesOut, long commands) {

        private String text() {
            return " tot-net-in=" + bytesIn + " tot-net-out=" + bytesOut + " tot-cmds=" + commands;
        }
    }

    public static ClientInfo of(
            ClientSession session,
            long ageSeconds,
            long idleSeconds,
            long unreadBytes,
            long inFlightBytes,
            long outputBufferBytes,
            Traffic traffic,
            String command) {
        User user = session.user();
        return new ClientInfo(
                session.id(),
                session.connection().address(),
                session.connection().localAddress(),
                session.name(),
                user == null ? "default" : user.name(),
                session.protocol(),
                Database.of(session.cache().name()).index(),
                session.isReadOnly(),
                session.isNoEvict(),
                session.isNoTouch(),
                session.isMonitor(),
                session.tracking().flags(),
                session.tracking().target(),
                session.clientLibrary(),
                session.clientLibraryVersion(),
                session.subscriptions().names(Subscriptions.Kind.CHANNEL).size(),
                session.subscriptions().names(Subscriptions.Kind.PATTERN).size(),
                session.subscriptions().names(Subscriptions.Kind.SHARDED).size(),
                session.transaction().size(),
                session.transaction().bytes(),
                session.transaction().watchedCount(),
                session.isBlocked(),
                ageSeconds,
                idleSeconds,
                unreadBytes,
                inFlightBytes,
                outputBufferBytes,
                traffic,
                command);
    }

    /** Returns the total number of bytes buffered for the connection. */
    public long bufferedBytes() {
        return unreadBytes + inFlightBytes + queuedBytes + outputBufferBytes;
    }

    /** Returns whether the client has any pub/sub subscription. */
    public boolean isSubscriber() {
        return channels + patterns + shardChannels > 0;
    }

    /** Returns the Redis flag letters, or {@code N} if no flag is set. */
    private String flags() {
        String flags = (isNoEvict ? "e" : "")
                + (isMonitor ? "O" : "")
                + (isReadOnly ? "r" : "")
                + (isNoTouch ? "T" : "")
                + (isSubscriber() ? "P" : "")
                + (queued >= 0 ? "x" : "")
                + (isBlocked ? "b" : "")
                + trackingFlags;
        return flags.isEmpty() ? "N" : flags;
    }

    /** Formats the {@code CLIENT LIST} line. Fields that do not apply to Murmur have Redis' neutral values. */
    public String text() {
        return "id=" + id + " addr=" + address + " laddr=" + localAddress + " fd=-1 name=" + name + " age=" + ageSeconds
                + " idle=" + idleSeconds + " flags=" + flags() + " db=" + database + " sub=" + channels + " psub="
                + patterns
                + " ssub=" + shardChannels + " multi=" + queued + " qbuf=" + (unreadBytes + inFlightBytes)
                + " qbuf-free=0 argv-mem=" + inFlightBytes + " multi-mem=" + queuedBytes
                + " rbs=0 rbp=0 obl=0 oll=0 omem=" + outputBufferBytes
                + " tot-mem=" + bufferedBytes() + " events=r cmd=" + command + " user=" + user
                + " redir=" + redirect + " resp=" + protocol + " lib-name=" + library + " lib-ver=" + libraryVersion
                + " watch=" + watched + " io-thread=0" + traffic.text();
    }
}
