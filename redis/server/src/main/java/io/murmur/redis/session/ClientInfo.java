package io.murmur.redis.session;

import io.murmur.model.Database;
import io.murmur.security.User;
import io.murmur.transport.Addresses;

/**
 * A snapshot of a connection: its line in {@code CLIENT LIST}, and the fields by which commands select clients.
 *
 * @param isSubscriber whether the client has any pub/sub subscription
 * @param ageSeconds the time since the connection was opened
 * @param text the line; fields that do not apply to Murmur have Redis' neutral values
 */
public record ClientInfo(
        long id, String address, String localAddress, String user, boolean isSubscriber, long ageSeconds, String text) {
    /** The total bytes received, bytes sent and commands started on a connection. */
    public record Traffic(long bytesIn, long bytesOut, long commands) {

        private String text() {
            return " tot-net-in=" + bytesIn + " tot-net-out=" + bytesOut + " tot-cmds=" + commands;
        }
    }

    /**
     * Describes a session. Call it on the session's event loop.
     *
     * @param idleSeconds the time since the last command
     * @param unreadBytes the size of the input that has not been decoded yet
     * @param inFlightBytes the size of the requests in flight
     * @param outputBufferBytes the size of the replies in the output buffer
     * @param command the name of the last command
     */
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
        String userName = user == null ? "default" : user.name();
        String address = session.connection().address();
        String localAddress = Addresses.text(session.connection().channel().localAddress());
        int database = Database.of(session.cache().name()).index();
        int channels = session.subscriptions().names(Subscriptions.Kind.CHANNEL).size();
        int patterns = session.subscriptions().names(Subscriptions.Kind.PATTERN).size();
        int sharded = session.subscriptions().names(Subscriptions.Kind.SHARDED).size();
        boolean isSubscriber = channels + patterns + sharded > 0;
        QueuedTransaction queued = session.transaction();
        long redirect = session.tracking().target();
        String text = "id=" + session.id() + " addr=" + address + " laddr=" + localAddress
                + " fd=-1 name=" + session.name() + " age=" + ageSeconds + " idle=" + idleSeconds
                + " flags=" + flags(session, isSubscriber) + " db=" + database
                + " sub=" + channels + " psub=" + patterns + " ssub=" + sharded
                + " multi=" + queued.size() + " qbuf=" + (unreadBytes + inFlightBytes)
                + " qbuf-free=0 argv-mem=" + inFlightBytes + " multi-mem=" + queued.bytes()
                + " rbs=0 rbp=0 obl=0 oll=0 omem=" + outputBufferBytes
                + " tot-mem=" + (unreadBytes + inFlightBytes + queued.bytes() + outputBufferBytes)
                + " events=r cmd=" + command + " user=" + userName + " redir=" + redirect
                + " resp=" + session.protocol()
                + " lib-name=" + session.clientLibrary() + " lib-ver=" + session.clientLibraryVersion()
                + " watch=" + queued.watchedCount() + " io-thread=0" + traffic.text();
        return new ClientInfo(session.id(), address, localAddress, userName, isSubscriber, ageSeconds, text);
    }

    /** Returns the Redis flag letters, or {@code N} if no flag is set. */
    private static String flags(ClientSession session, boolean isSubscriber) {
        String flags = (session.isNoEvict() ? "e" : "")
                + (session.isMonitor() ? "O" : "")
                + (session.isReadOnly() ? "r" : "")
                + (session.isNoTouch() ? "T" : "")
                + (isSubscriber ? "P" : "")
                + (session.transaction().size() >= 0 ? "x" : "")
                + (session.isBlocked() ? "b" : "")
                + session.tracking().flags();
        return flags.isEmpty() ? "N" : flags;
    }
}
