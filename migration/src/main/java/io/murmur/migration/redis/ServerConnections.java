package io.murmur.migration.redis;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.HostAndPort;

/** Keeps one connection to each server that has been used. Not thread-safe. */
public final class ServerConnections implements AutoCloseable {
    private final RedisLogin login;
    private final Duration timeout;
    private final Map<HostAndPort, RedisConnection> connections = new HashMap<>();

    /** Commands that may safely run twice. */
    public interface Request<T> {
        T run(RedisConnection connection) throws IOException;
    }

    public ServerConnections(RedisLogin login, Duration timeout) {
        this.login = login;
        this.timeout = timeout;
    }

    /**
     * Runs a request. Repeats it on a new connection if an old one fails, because servers close idle connections.
     * Errors are {@linkplain ErrorReplyException#explain explained}.
     */
    public <T> T run(HostAndPort address, Request<T> request) throws IOException {
        RedisConnection old = connections.get(address);
        boolean isReused = old != null && old.isOpen();
        RedisConnection connection = get(address);
        try {
            return request.run(connection);
        } catch (ErrorReplyException e) {
            throw e.explain(address);
        } catch (IOException e) {
            if (isReused && !connection.isOpen()) {
                return run(address, request);
            }
            throw e;
        }
    }

    /** Returns the connection to a server, for commands that must not run twice. Connects if none is open. */
    public RedisConnection get(HostAndPort address) throws IOException {
        RedisConnection old = connections.get(address);
        if (old != null && old.isOpen()) {
            return old;
        }
        RedisConnection connection = new RedisConnection(address, login);
        connections.put(address, connection);
        connection.setTimeout(timeout);
        // Keeps reads from changing which keys the server evicts. Servers before Redis 7.2 reply with an error.
        connection.pipeline(List.<byte[][]>of(RedisConnection.command("CLIENT", "NO-TOUCH", "ON")));
        return connection;
    }

    @Override
    public void close() {
        connections.values().forEach(RedisConnection::close);
        connections.clear();
    }
}
