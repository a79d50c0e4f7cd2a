package io.murmur.migration.redis;

import com.google.common.io.Closeables;
import io.murmur.migration.data.MigrationException;
import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * The TLS context and credentials for a server that speaks the Redis protocol.
 *
 * @param tls null for plain TCP
 * @param user null for the default user
 * @param password null if the server needs none
 */
public record RedisLogin(
        @Nullable SSLContext tls,
        @Nullable String user,
        @Nullable String password) {
    /** Plain TCP without credentials. */
    public static final RedisLogin NONE = new RedisLogin(null, null, null);

    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    /** Equals Redis' default {@code repl-timeout}, and allows for the {@code DUMP} of a very large collection. */
    private static final int READ_TIMEOUT_MILLIS = 60_000;

    /** Opens a socket without logging in. With TLS, the server's certificate must name the host. */
    public Socket openSocket(HostAndPort address) throws IOException {
        Socket socket = null;
        try {
            socket = Sockets.connect(address.getHost(), address.getPort(), CONNECT_TIMEOUT_MILLIS);
            socket.setTcpNoDelay(true);
            socket.setKeepAlive(true);
            socket.setSoTimeout(CONNECT_TIMEOUT_MILLIS);

            if (tls != null) {
                SSLSocket secure = (SSLSocket)
                        tls.getSocketFactory().createSocket(socket, address.getHost(), address.getPort(), true);
                SSLParameters parameters = secure.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                secure.setSSLParameters(parameters);
                secure.startHandshake();
                socket = secure;
            }
            socket.setSoTimeout(READ_TIMEOUT_MILLIS);
            return socket;
        } catch (IOException e) {
            Closeables.close(socket, true);
            throw new IOException("cannot connect to " + address + ": " + e.getMessage(), e);
        }
    }

    /** Returns the exception for a server's reply that rejects these credentials. */
    public MigrationException rejectedBy(HostAndPort server, String reply) {
        return new MigrationException(server + " rejected the login of " + this + ": " + reply);
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "user " + (user == null ? "default" : user) + (tls == null ? "" : " with TLS");
    }
}
