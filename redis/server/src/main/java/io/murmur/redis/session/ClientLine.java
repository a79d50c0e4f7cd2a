package io.murmur.redis.session;

import io.murmur.model.Database;
import io.murmur.security.User;

/**
 * Line about a connection, as CLIENT LIST tells it.
 *
 * @param trackingFlags Redis' letters of {@link Tracking}
 * @param redirect the connection that hears of changed keys in its place; 0 for itself, -1 when nobody does
 * @param channels that it listens to
 * @param patterns of channels that it listens to
 * @param shardChannels that it listens to by SSUBSCRIBE
 * @param queued commands since MULTI; -1 when that was not said
 * @param queuedBytes that these commands have
 * @param watched keys since WATCH
 * @param isBlocked whether its command waits for something to come
 * @param ageSeconds since it was opened
 * @param idleSeconds since its last command came
 * @param unreadBytes that have come and are no command yet
 * @param begunBytes of commands that have begun and are not answered
 * @param waitingBytes of answers that wait for the socket
 * @param traffic since it was opened
 * @param command the last
 */
public record ClientLine(
        long id,
        String address,
        String localAddress,
        String name,
        String user,
        int protocol,
        int database,
        boolean isReadOnly,
        boolean isKept,
        boolean isUntouching,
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
        long begunBytes,
        long waitingBytes,
        Traffic traffic,
        String command) {

    /** Bytes that a client has sent and was sent, and its commands that have begun. */
    public record Traffic(long bytesIn, long bytesOut, long commands) {

        private String text() {
            return " tot-net-in=" + bytesIn + " tot-net-out=" + bytesOut + " tot-cmds=" + commands;
        }
    }

    public static ClientLine of(
            ClientSession session,
            long ageSeconds,
            long idleSeconds,
            long unreadBytes,
            long begunBytes,
            long waitingBytes,
            Traffic traffic,
            String command) {
        User user = session.user();
        return new ClientLine(
                session.id(),
                session.line().address(),
                session.line().localAddress(),
                session.name(),
                user == null ? "default" : user.name(),
                session.protocol(),
                Database.of(session.cache().name()).index(),
                session.isReadOnly(),
                session.isKept(),
                session.isUntouching(),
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
                session.transaction().watching(),
                session.isBlocked(),
                ageSeconds,
                idleSeconds,
                unreadBytes,
                begunBytes,
                waitingBytes,
                traffic,
                command);
    }

    /** How many bytes are held for it. */
    public long heldBytes() {
        return unreadBytes + begunBytes + queuedBytes + waitingBytes;
    }

    /** Whether it listens to any channel. */
    public boolean isSubscriber() {
        return channels + patterns + shardChannels > 0;
    }

    /** Redis' letters: N for none of the others. */
    private String flags() {
        String flags = (isKept ? "e" : "")
                + (isMonitor ? "O" : "")
                + (isReadOnly ? "r" : "")
                + (isUntouching ? "T" : "")
                + (isSubscriber() ? "P" : "")
                + (queued >= 0 ? "x" : "")
                + (isBlocked ? "b" : "")
                + trackingFlags;
        return flags.isEmpty() ? "N" : flags;
    }

    /** In Redis' form; what there is none of here is as Redis has it when it has none. */
    public String text() {
        return "id=" + id + " addr=" + address + " laddr=" + localAddress + " fd=-1 name=" + name + " age=" + ageSeconds
                + " idle=" + idleSeconds + " flags=" + flags() + " db=" + database + " sub=" + channels + " psub="
                + patterns
                + " ssub=" + shardChannels + " multi=" + queued + " qbuf=" + (unreadBytes + begunBytes)
                + " qbuf-free=0 argv-mem=" + begunBytes + " multi-mem=" + queuedBytes
                + " rbs=0 rbp=0 obl=0 oll=0 omem=" + waitingBytes
                + " tot-mem=" + heldBytes() + " events=r cmd=" + command + " user=" + user
                + " redir=" + redirect + " resp=" + protocol + " lib-name=" + library + " lib-ver=" + libraryVersion
                + " watch=" + watched + " io-thread=0" + traffic.text();
    }
}
