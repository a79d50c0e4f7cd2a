package io.murmur.migration.redis;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.JedisClientConfig;

/**
 * The TLS context and credentials for a server that speaks the Redis protocol.
 *
 * @param tls null for plain TCP
 * @param user null for the default user
 * @param password null if the server needs none
 */
public record RedisLogin(@Nullable SSLContext tls, @Nullable String user, @Nullable String password) {
    /** Plain TCP without credentials. */
    public static final RedisLogin NONE = new RedisLogin(null, null, null);

    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    /** Equals Redis' default {@code repl-timeout}, and allows for the {@code DUMP} of a very large collection. */
    private static final int READ_TIMEOUT_MILLIS = 60_000;

    /** Returns the settings for a RESP2 connection. With TLS, the certificate must name the host. */
    public JedisClientConfig config() {
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder()
                .serverDefaultProtocol()
                .connectionTimeoutMillis(CONNECT_TIMEOUT_MILLIS)
                .socketTimeoutMillis(READ_TIMEOUT_MILLIS)
                .user(user)
                .password(password);
        if (tls != null) {
            SSLParameters parameters = new SSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            config.ssl(true).sslSocketFactory(tls.getSocketFactory()).sslParameters(parameters);
        }
        return config.build();
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "user " + (user == null ? "default" : user) + (tls == null ? "" : " with TLS");
    }
}
