package io.murmur.migration.psync;

import io.murmur.migration.redis.RedisLogin;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Map;
import redis.clients.jedis.HostAndPort;

/** Finds out whether a master accepts a replica, by asking it as the migration will. */
public final class PsyncProbe {

    /** By default, Redis waits 5 s for more replicas before it starts a snapshot, and is silent until then. */
    private static final int WAIT_MILLIS = 1000;

    private PsyncProbe() {}

    /**
     * Requests the changes from now on, which needs no snapshot if the master has a backlog, and disconnects.
     *
     * @param info the master's reply to {@code INFO replication}
     * @throws PsyncForbiddenException if the master refuses
     */
    public static void run(HostAndPort master, RedisLogin login, Map<String, String> info) throws IOException {
        try (Socket socket = login.openSocket(master);
                ReplicationLink link = new ReplicationLink(master, socket)) {
            link.logIn(login);
            socket.setSoTimeout(WAIT_MILLIS);
            try {
                link.request(info.get("master_replid"), Long.parseLong(info.getOrDefault("master_repl_offset", "0")));
            } catch (SocketTimeoutException accepted) {
                // A refusal would have arrived.
            }
        }
    }
}
